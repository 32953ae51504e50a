// The franz-go client of the soak test. programs.ts describes its arguments, commands and answers.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var forever = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func open(options ...kgo.Opt) *kgo.Client {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("CA_FILE"))))
	now := func() string { return time.Now().Format("15:04:05.000 ") }
	return must(kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("BROKERS"), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}),
		kgo.SASL(scram.Auth{User: "load", Pass: os.Getenv("PASSWORD")}.AsSha512Mechanism()),
		kgo.DialTimeout(5 * time.Second),
		kgo.ProduceRequestTimeout(5 * time.Second),
		kgo.RequestTimeoutOverhead(5 * time.Second),
		kgo.MetadataMinAge(time.Second),
		kgo.RetryBackoffFn(func(tries int) time.Duration { return time.Duration(min(tries, 10)) * 100 * time.Millisecond }),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, now)),
	}, options...)...))
}

// Returns a function that waits for all answers, and returns the last error among them.
func send(client *kgo.Client, records []string) func() error {
	var open sync.WaitGroup
	var failure error
	for _, text := range records {
		fields := strings.Split(text, ",")
		id := fields[3]
		record := kgo.KeyStringRecord(fields[2], id+strings.Repeat(" ", must(strconv.Atoi(fields[4]))))
		record.Topic, record.Partition = fields[0], int32(must(strconv.Atoi(fields[1])))
		open.Add(1)
		client.Produce(forever, record, func(record *kgo.Record, err error) {
			defer open.Done()
			if err == nil {
				fmt.Println("acknowledged", id, record.Offset)
			} else {
				failure = err
				fmt.Println("failed", id, err)
			}
		})
	}
	return func() error {
		open.Wait()
		return failure
	}
}

func transact(name string, commands chan []string) {
	client := open(kgo.TransactionalID(name))
	for words := range commands {
		err := client.BeginTransaction()
		if err == nil {
			err = send(client, words[1:])()
		}
		if err == nil {
			err = client.EndTransaction(forever, words[0] == "commit")
		}
		if err == nil {
			fmt.Println("ended")
			continue
		}
		client.Close()
		client = open(kgo.TransactionalID(name))
		fmt.Println("unknown", err)
	}
}

func consume(group string, topics []string) {
	client := open(
		kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(topics...),
		kgo.Balancers(kgo.RangeBalancer()),
		kgo.SessionTimeout(10*time.Second),
		kgo.RebalanceTimeout(30*time.Second),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { fmt.Println("assigned") }),
	)
	for {
		fetches := client.PollFetches(forever)
		fetches.EachError(func(topic string, partition int32, err error) { fmt.Fprintln(os.Stderr, topic, partition, err) })
		fetches.EachRecord(func(record *kgo.Record) {
			id, _, _ := bytes.Cut(record.Value, []byte(" "))
			fmt.Printf("read %s %d %s-%d\n", id, record.Offset, record.Topic, record.Partition)
		})
		client.AllowRebalance()
	}
}

func main() {
	if os.Args[1] == "crowd" {
		crowd(os.Args[2], os.Args[3:])
		return
	}
	transactions := make(chan []string, 1)
	go transact(os.Args[1], transactions)
	go consume(os.Args[2], strings.Split(os.Args[3], ","))
	client := open()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if words := strings.Fields(input.Text()); words[0] == "send" {
			send(client, words[1:])
		} else {
			transactions <- words
		}
	}
}
