// A crowd of producers that offer more than the cluster takes, and one reader. A history of their records
// would be too large, so each record has its number, and the reader checks these as they arrive.
// crowd.ts describes the arguments and the output.
package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	crowdSize   = 100
	findingsMax = 20
	// The producer of the record that ends each partition.
	closer = crowdSize
)

var findings atomic.Int64

func find(kind, format string, values ...any) {
	if findings.Add(1) <= findingsMax {
		fmt.Printf("%s: %s\n", kind, fmt.Sprintf(format, values...))
	}
}

// A stream is what one producer writes to one partition. Its records have the numbers 0, 1, 2 and so on.
type stream struct{ producer, partition int }

func (s stream) record(number, bytes int) *kgo.Record {
	value := make([]byte, bytes)
	binary.BigEndian.PutUint32(value, uint32(s.producer))
	binary.BigEndian.PutUint32(value[4:], uint32(number))
	return &kgo.Record{Partition: int32(s.partition), Value: value}
}

// readStreams reads each partition to its last record, and returns the next number of each stream.
func readStreams(topic string, partitions int) map[stream]int {
	client := open(kgo.ConsumeTopics(topic), kgo.WithLogger(nil))
	next, closed := map[stream]int{}, map[int]bool{}
	for len(closed) < partitions {
		client.PollFetches(forever).EachRecord(func(record *kgo.Record) {
			from := stream{int(binary.BigEndian.Uint32(record.Value)), int(record.Partition)}
			number := int(binary.BigEndian.Uint32(record.Value[4:]))
			if number != next[from] {
				kind := "lost"
				if number < next[from] {
					kind = "duplicated"
				}
				find(kind, "%+v has record %d instead of %d at offset %d", from, number, next[from], record.Offset)
			}
			next[from] = max(next[from], number+1)
			if from.producer == closer {
				closed[from.partition] = true
			}
		})
	}
	return next
}

func crowd(topic string, numbers []string) {
	number := func(at int) int { return must(strconv.Atoi(numbers[at])) }
	partitions, bytes, buffered, recordsMax := number(0), number(1), number(2), int64(number(3))
	read := make(chan map[stream]int)
	go func() { read <- readStreams(topic, partitions) }()

	var offered, acknowledged atomic.Int64
	var sent [crowdSize + 1]int
	answered := func(record *kgo.Record, err error) {
		if err != nil {
			find("refused", "a write to partition %d: %v", record.Partition, err)
		} else if acknowledged.Add(1) == 1 {
			fmt.Println("writing")
		}
	}
	write := func(producer int, goesOn func() bool) {
		client := open(kgo.DefaultProduceTopic(topic), kgo.MaxBufferedRecords(buffered),
			kgo.UnknownTopicRetries(-1), kgo.WithLogger(nil))
		defer client.Close()
		for ; goesOn(); sent[producer]++ {
			to := stream{producer, sent[producer] % partitions}
			client.Produce(forever, to.record(sent[producer]/partitions, bytes), answered)
		}
		must(0, client.Flush(forever))
	}

	var isOver atomic.Bool
	var writers sync.WaitGroup
	for producer := range crowdSize {
		writers.Go(func() { write(producer, func() bool { return !isOver.Load() && offered.Add(1) <= recordsMax }) })
		time.Sleep(10 * time.Millisecond)
	}
	must(io.Copy(io.Discard, os.Stdin))
	isOver.Store(true)
	writers.Wait()
	write(closer, func() bool { return sent[closer] < partitions })

	next := <-read
	for producer, count := range sent {
		for partition := range partitions {
			of := stream{producer, partition}
			if written := (count + partitions - 1 - partition) / partitions; next[of] != written {
				find("lost", "%+v ends after %d of %d records", of, next[of], written)
			}
		}
	}
	fmt.Println("checked", acknowledged.Load())
}
