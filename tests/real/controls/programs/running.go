// franz-go's clients. `../libraries.ts` describes the lines.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	background = context.Background()
	producers  sync.Map
)

func open(name, kind string, options ...kgo.Opt) (*kgo.Client, error) {
	ofKind := map[string][]kgo.Opt{
		"plain":         {kgo.DisableIdempotentWrite()},
		"transactional": {kgo.TransactionalID(name)},
		"eager":         {kgo.Balancers(kgo.RangeBalancer())},
		"cooperative":   {kgo.Balancers(kgo.CooperativeStickyBalancer())},
		"kip848":        {kgo.ServerSideBalancer()},
	}
	brokers := kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...)
	options = append(options, brokers, kgo.ClientID(name), kgo.MetadataMinAge(500*time.Millisecond))
	return kgo.NewClient(append(options, ofKind[kind]...)...)
}

func consume(name, kind string) {
	telling := func(event string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
			for _, partition := range topics[name] {
				fmt.Println(name, event, partition)
			}
		}
	}
	client, err := open(name, kind, kgo.ConsumerGroup(name), kgo.ConsumeTopics(name),
		kgo.HeartbeatInterval(time.Second), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.AutoCommitInterval(500*time.Millisecond), kgo.OnPartitionsAssigned(telling("assigned")),
		kgo.OnPartitionsRevoked(telling("revoked")), kgo.OnPartitionsLost(telling("revoked")))
	for err == nil {
		fetches := client.PollFetches(background)
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println(name, "error", err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println(name, "read", string(record.Value)) })
	}
	fmt.Println(name, "ended", err)
}

func obey(name, command string, words []string) error {
	stored, _ := producers.Load(name)
	producer, _ := stored.(*kgo.Client)
	switch command {
	case "producer":
		if producer != nil {
			producer.Close()
		}
		client, err := open(name, words[0], kgo.RecordPartitioner(kgo.ManualPartitioner()))
		producers.Store(name, client)
		return err
	case "consumer":
		go consume(name, words[0])
		return nil
	case "write":
		var records []*kgo.Record
		for partition, value := range words {
			records = append(records, &kgo.Record{Topic: name, Partition: int32(partition), Value: []byte(value)})
		}
		return producer.ProduceSync(background, records...).FirstErr()
	case "begin":
		return producer.BeginTransaction()
	case "commit", "abort":
		return producer.EndTransaction(background, command == "commit")
	}
	return fmt.Errorf("unknown command %s", command)
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() {
			if err := obey(words[0], words[1], words[2:]); err != nil {
				fmt.Println(words[0], "answer", err)
			} else {
				fmt.Println(words[0], "answer", "ok")
			}
		}()
	}
}
