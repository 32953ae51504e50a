// franz-go's sr does the work that job.ts describes. It leaves the formats to other libraries.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sr"
)

var job struct {
	Bootstrap, URL, Username, Password string
	Topics                             []string
	Count                              int
	Order                              order
	Formats                            map[sr.SchemaType]struct{ Name, Address, Order string }
	First, Compatible, Incompatible    string
}

var (
	ctx    = context.Background()
	header sr.ConfluentHeader
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func statusOf[T any](_ T, err error) int {
	var refusal *sr.ResponseError
	if errors.As(err, &refusal) {
		return refusal.StatusCode
	}
	check(err)
	return 200
}

func connect(password string) *sr.Client {
	return must(sr.NewClient(sr.URLs(job.URL), sr.BasicAuth(job.Username, password)))
}

func write(kafka *kgo.Client, registry *sr.Client) {
	for format, texts := range job.Formats {
		topic := "go-" + format.String()
		address := must(registry.CreateSchema(ctx, texts.Name, sr.Schema{Type: format, Schema: texts.Address}))
		references := []sr.SchemaReference{{Name: texts.Name, Subject: texts.Name, Version: address.Version}}
		schema := sr.Schema{Type: format, Schema: texts.Order, References: references}
		created := must(registry.CreateSchema(ctx, topic+"-value", schema))
		var index []int
		if format == sr.TypeProtobuf {
			index = []int{0}
		}
		value := must(sr.Encode(job.Order, &header, created.ID, index, codecOf(registry, created.Schema).encode))
		check(kafka.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: []byte("id"), Value: value}).FirstErr())
	}
}

func admin(registry *sr.Client, subject string) map[string]any {
	first := must(registry.CreateSchema(ctx, subject, sr.Schema{Schema: job.First}))
	second := must(registry.CreateSchema(ctx, subject, sr.Schema{Schema: job.Compatible}))
	incompatible := sr.Schema{Schema: job.Incompatible}
	check(registry.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatFull}, subject)[0].Err)
	verdict := must(registry.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, -1, incompatible))
	found := map[string]any{
		"incompatible":  statusOf(registry.CreateSchema(ctx, subject, incompatible)),
		"isCompatible":  verdict.Is,
		"namesField":    strings.Contains(strings.Join(verdict.Messages, ""), "email"),
		"isFound":       must(registry.LookupSchema(ctx, subject, first.Schema)).ID == first.ID,
		"isLatest":      must(registry.SchemaByVersion(ctx, subject, -1)).ID == second.ID,
		"isListed":      slices.Contains(must(registry.Subjects(ctx)), subject) && len(must(registry.AllSchemas(ctx))) > 2,
		"isReferenced":  len(must(registry.SchemaReferences(ctx, job.Formats[sr.TypeAvro].Name, 1))) > 0,
		"contexts":      must(registry.Contexts(ctx)),
		"versions":      must(registry.SubjectVersions(ctx, subject)),
		"level":         registry.Compatibility(ctx, subject)[0].Level,
		"defaultLevel":  registry.Compatibility(ctx)[0].Level,
		"mode":          registry.SetMode(ctx, sr.ModeReadOnly, subject)[0].Mode,
		"defaultMode":   registry.Mode(ctx)[0].Mode,
		"wrongPassword": statusOf(connect("wrong").Subjects(ctx)),
	}
	check(registry.ResetMode(ctx, subject)[0].Err)
	check(registry.DeleteSchema(ctx, subject, 2, sr.SoftDelete))
	found["deletedSoftly"] = must(registry.DeleteSubject(ctx, subject, sr.SoftDelete))
	found["deletedForGood"] = must(registry.DeleteSubject(ctx, subject, sr.HardDelete))
	found["unknown"] = statusOf(registry.SubjectVersions(ctx, subject))
	return found
}

func decode(registry *sr.Client, record *kgo.Record) (order, error) {
	var schema sr.Schema
	var payload []byte
	if len(record.Headers) > 0 {
		guid, index, err := header.DecodeGUID(record.Headers[0].Value)
		check(err)
		schema, payload = must(registry.SchemaByGUID(ctx, guid)).Schema, slices.Concat(index, record.Value)
	} else {
		id, rest, err := header.DecodeID(record.Value)
		check(err)
		schema, payload = must(registry.SchemaByID(ctx, id)), rest
	}
	if schema.Type == sr.TypeProtobuf {
		var err error
		if _, payload, err = header.DecodeIndex(payload, 1); err != nil {
			return order{}, err
		}
	}
	return codecOf(registry, schema).decode(payload)
}

func read(kafka *kgo.Client, registry *sr.Client) map[string]any {
	values := map[string]any{}
	for len(values) < job.Count {
		for _, record := range kafka.PollFetches(ctx).Records() {
			name := record.Topic + " " + string(record.Key)
			if value, err := decode(registry, record); err == nil {
				values[name] = value
			} else {
				values[name] = err.Error()
			}
		}
	}
	return values
}

func main() {
	check(json.Unmarshal([]byte(os.Args[1]), &job))
	registry := connect(job.Password)
	kafka := must(kgo.NewClient(
		kgo.SeedBrokers(strings.Split(job.Bootstrap, ",")...),
		kgo.SASL(plain.Auth{User: job.Username, Pass: job.Password}.AsMechanism()),
		kgo.ConsumeTopics(job.Topics...),
	))
	write(kafka, registry)
	report := map[string]any{"admin": admin(registry, "go-admin"), "read": read(kafka, registry)}
	check(json.NewEncoder(os.Stdout).Encode(report))
}
