package main

import (
	"encoding/json"

	"github.com/bufbuild/protocompile"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

type order struct {
	ID      *string `json:"id" avro:"id"`
	Count   int     `json:"count" avro:"count"`
	Address struct {
		City string `json:"city" avro:"city"`
	} `json:"address" avro:"address"`
	Tags []string `json:"tags" avro:"tags"`
}

type codec struct {
	encode    func(any) ([]byte, error)
	unmarshal func([]byte, any) error
}

func (c codec) decode(payload []byte) (value order, err error) {
	err = c.unmarshal(payload, &value)
	return value, err
}

// codecOf compiles the texts that the registry has printed.
func codecOf(registry *sr.Client, schema sr.Schema) codec {
	reference := schema.References[0]
	referenced := must(registry.SchemaTextByVersion(ctx, reference.Subject, reference.Version))
	switch schema.Type {
	case sr.TypeAvro:
		var names avro.SchemaCache
		must(avro.ParseWithCache(referenced, "", &names))
		parsed := must(avro.ParseWithCache(schema.Schema, "", &names))
		return codec{
			func(value any) ([]byte, error) { return avro.Marshal(parsed, value) },
			func(payload []byte, value any) error { return avro.Unmarshal(parsed, payload, value) },
		}
	case sr.TypeProtobuf:
		return protobufCodec(map[string]string{"order.proto": schema.Schema, reference.Name: referenced})
	default:
		return codec{json.Marshal, json.Unmarshal}
	}
}

func protobufCodec(files map[string]string) codec {
	sources := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(sources)}
	message := dynamicpb.NewMessage(must(compiler.Compile(ctx, "order.proto"))[0].Messages().Get(0))
	return codec{
		func(value any) ([]byte, error) {
			check(protojson.Unmarshal(must(json.Marshal(value)), message))
			return proto.Marshal(message)
		},
		func(payload []byte, value any) error {
			if err := proto.Unmarshal(payload, message); err != nil {
				return err
			}
			return json.Unmarshal(must(protojson.Marshal(message)), value)
		},
	}
}
