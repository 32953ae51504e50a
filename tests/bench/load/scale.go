// The commands of the workload `scale`. They send plain requests and look at one topic at a time,
// because a producer of franz-go keeps about a kilobyte for each partition of its topics.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	usedOneIn     = 100
	topicsAtOnce  = 4
	patienceMs    = 120_000
	retryInterval = 20 * time.Millisecond
)

func topicCount() int { return (*records + *parts - 1) / *parts }

func topicAt(index int) (name string, partitions int) {
	return fmt.Sprintf("%s-%d", *topic, index), min(*parts, *records-index**parts)
}

func patientClient() *kgo.Client {
	return client(kgo.RequestTimeoutOverhead(patienceMs * time.Millisecond))
}

// persist repeats the attempt until it succeeds. The benchmark ends a generator that takes too long.
func persist(attempt func() error) {
	for err := attempt(); err != nil; err = attempt() {
		if known, isKafkas := err.(*kerr.Error); isKafkas && !known.Retriable {
			fail(err)
		}
		time.Sleep(retryInterval)
	}
}

func createTopic(ctx context.Context, asks *kgo.Client, name string, partitions int) {
	wanted := kmsg.NewCreateTopicsRequestTopic()
	wanted.Topic, wanted.NumPartitions, wanted.ReplicationFactor = name, int32(partitions), int16(*replicas)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics, request.TimeoutMillis = append(request.Topics, wanted), patienceMs
	persist(func() error {
		// The client's own routing would ask for Metadata, to find the controller.
		told, err := request.RequestWith(ctx, asks.SeedBrokers()[0])
		if err != nil || told.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code {
			return err
		}
		return kerr.ErrorForCode(told.Topics[0].ErrorCode)
	})
}

func describe(ctx context.Context, asks *kgo.Client, name string) (kmsg.MetadataResponseTopic, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	told, err := request.RequestWith(ctx, asks.SeedBrokers()[0])
	if err != nil {
		return kmsg.MetadataResponseTopic{}, err
	}
	return told.Topics[0], kerr.ErrorForCode(told.Topics[0].ErrorCode)
}

func spread(ctx context.Context) answer {
	asks := patientClient()
	defer asks.Close()
	for index := range topicCount() {
		name, partitions := topicAt(index)
		createTopic(ctx, asks, name, partitions)
	}
	return answer{"failed": 0}
}

func scatter(ctx context.Context) answer {
	asks := patientClient()
	defer asks.Close()
	var content []byte
	persist(func() error {
		told, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, asks)
		if err != nil {
			return err
		}
		content = firstBatchOf(told.ProducerID)
		return kerr.ErrorForCode(told.ErrorCode)
	})
	var next atomic.Int64
	var all sync.WaitGroup
	for range topicsAtOnce {
		all.Go(func() {
			// A broker handles the requests of one connection one after the other.
			writes := patientClient()
			defer writes.Close()
			for index := int(next.Add(1)) - 1; index < topicCount(); index = int(next.Add(1)) - 1 {
				persist(func() error { return writeToUsed(ctx, writes, index, content) })
			}
		})
	}
	all.Wait()
	return answer{"failed": 0}
}

// firstBatchOf returns one record of an idempotent producer, so that a retry adds nothing.
func firstBatchOf(producerID int64) []byte {
	record := kmsg.Record{Value: value()}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	header := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: producerID, NumRecords: 1, Records: record.AppendTo(nil),
	}
	bytes := header.AppendTo(nil)
	const lengthAt, crcAt = 8, 17
	binary.BigEndian.PutUint32(bytes[lengthAt:], uint32(len(bytes)-lengthAt-4))
	binary.BigEndian.PutUint32(bytes[crcAt:], crc32.Checksum(bytes[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return bytes
}

func writeToUsed(ctx context.Context, writes *kgo.Client, index int, content []byte) error {
	name, count := topicAt(index)
	known, err := describe(ctx, writes, name)
	if err != nil {
		return err
	}
	byLeader := map[int32][]kmsg.ProduceRequestTopicPartition{}
	for _, p := range known.Partitions {
		if p.Partition%usedOneIn == 0 && int(p.Partition) < count {
			byLeader[p.Leader] = append(byLeader[p.Leader], kmsg.ProduceRequestTopicPartition{Partition: p.Partition, Records: content})
		}
	}
	for leader, partitions := range byLeader {
		request := kmsg.NewPtrProduceRequest()
		request.Acks, request.TimeoutMillis = -1, patienceMs
		request.Topics = []kmsg.ProduceRequestTopic{{Topic: name, TopicID: known.TopicID, Partitions: partitions}}
		told, err := request.RequestWith(ctx, writes.Broker(int(leader)))
		if err != nil {
			return err
		}
		for _, p := range told.Topics[0].Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			if p.BaseOffset < int64(*kept) {
				fail(fmt.Errorf("%s-%d has lost its records", name, p.Partition))
			}
		}
	}
	return nil
}

// createSmall creates a topic with one partition, and waits until the first broker knows it.
func createSmall(ctx context.Context, asks *kgo.Client, index int) {
	name := fmt.Sprintf("%s-%d-%d", *topic, os.Getpid(), index)
	createTopic(ctx, asks, name, 1)
	for _, err := describe(ctx, asks, name); err != nil; _, err = describe(ctx, asks, name) {
		time.Sleep(time.Millisecond)
	}
}

func another(ctx context.Context) answer {
	asks := patientClient()
	defer asks.Close()
	var seen latencies
	for index := range *records {
		began := time.Now()
		createSmall(ctx, asks, index)
		seen.add(began)
	}
	return seen.into(answer{"failed": 0})
}

// overview asks in version 6, as KafkaJS does, and reads the answer without decoding it.
func overview(ctx context.Context) answer {
	asks := patientClient()
	defer asks.Close()
	address, _, _ := strings.Cut(*bootstrap, ",")
	connection := must(net.Dial("tcp", address))
	defer connection.Close()
	request := kmsg.NewPtrMetadataRequest()
	request.Version = 6
	frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID("load")).AppendRequest(nil, request, 1)
	chunk := make([]byte, 1<<20)
	var seen latencies
	for index := range *records {
		createSmall(ctx, asks, index)
		began := time.Now()
		must(connection.Write(frame))
		must(io.ReadFull(connection, chunk[:4]))
		for left := int(binary.BigEndian.Uint32(chunk)); left > 0; {
			left -= must(connection.Read(chunk[:min(left, len(chunk))]))
		}
		seen.add(began)
	}
	return seen.into(answer{"failed": 0})
}
