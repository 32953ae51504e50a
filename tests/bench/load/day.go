// The loads of a site's day. The first three print "ready", and go on when their standard input
// ends, so that the caller can measure the servers or restart one meanwhile.
//
//	load busy    -t TOPIC -s SIZE -producers P -groups G [-keys K] [-buffered N] [-commit N] [-rate R]
//	load burst   -t TOPIC -s SIZE -n RECORDS -groups G   900 kB in one record, and then the records
//	load pile    -t TOPIC -s SIZE -producers P           five requests each, to the bootstrap server
//	load fill    -t TOPIC -n RECORDS -p PARTITIONS       equally many records for each partition
//	load backlog -t TOPIC -n RECORDS -groups G -seconds S   until each new group has read them all
//	load insync  -t TOPIC -seconds S                     until its replicas are in sync; "" means all topics
package main

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	keys      = flag.Uint64("keys", 0, "different keys; 0: records have none")
	buffered  = flag.Int("buffered", 2000, "unacknowledged records of a producer")
	perCommit = flag.Int("commit", 0, "records in a transaction; 0: no transactions")
	leadIn    = flag.Duration("lead", 2*time.Second, "how long a load runs before it counts")
)

func awaitCaller() {
	fmt.Println("ready")
	must(io.Copy(io.Discard, os.Stdin))
}

func siteWriter(options ...kgo.Opt) *kgo.Client {
	return writer(append(options, kgo.ProducerBatchMaxBytes(1_000_000), kgo.MaxBufferedRecords(*buffered))...)
}

func busy(ctx context.Context) answer {
	l := newLedger()
	l.startGroups()
	var isOver atomic.Bool
	for p := range *producers {
		step, options := l.write, []kgo.Opt{}
		if *perCommit > 0 {
			step, options = l.transact, append(options, kgo.TransactionalID(fmt.Sprintf("%x-%d", l.id, p)))
		}
		go func() {
			for writes, next := siteWriter(options...), time.Now(); !isOver.Load(); {
				if *rate > 0 {
					// The records of independent users arrive at random times.
					meanPause := float64(time.Second) * float64(*producers) / float64(*rate)
					next = next.Add(time.Duration(rand.ExpFloat64() * meanPause))
					time.Sleep(time.Until(next))
				}
				step(ctx, writes)
			}
		}()
	}
	within(time.Minute, func() bool { return l.acked.Load() > 0 })
	time.Sleep(*leadIn)
	from, ackedBefore, readBefore := l.now(), l.acked.Load(), l.read.Load()
	awaitCaller()
	took, acked, read := l.now()-from, l.acked.Load()-ackedBefore, l.read.Load()-readBefore
	isOver.Store(true)
	l.drain()
	result := l.delays(from, l.now())
	result["records"], result["throughput"] = acked, float64(acked)/took.Seconds()/1e3
	if *groups > 0 {
		result["reads"] = float64(read) / float64(*groups) / took.Seconds() / 1e3
	}
	return l.failed.into(result)
}

// The records of a transaction count as acknowledged when its commit is.
func (l *ledger) transact(ctx context.Context, writes *kgo.Client) {
	err := writes.BeginTransaction()
	all, samples := make([]*kgo.Record, *perCommit), make([]*sample, *perCommit)
	for i := range all {
		all[i], samples[i] = l.next()
	}
	if err == nil {
		err = writes.ProduceSync(ctx, all...).FirstErr()
	}
	if err == nil {
		err = writes.EndTransaction(ctx, kgo.TryCommit)
	}
	if err != nil {
		fail(err)
	}
	for _, followed := range samples {
		l.answered(followed, nil)
	}
}

// The first burst opens the connections and warms the servers. The second one follows the caller's rest.
func burst(ctx context.Context) answer {
	l := newLedger()
	l.startGroups()
	writes := siteWriter()
	once := func() answer {
		began := l.now()
		must(writes.ProduceSync(ctx, kgo.SliceRecord(make([]byte, 900_000))).First())
		from := l.now()
		for range *records {
			l.write(ctx, writes)
		}
		if err := writes.Flush(ctx); err != nil {
			fail(err)
		}
		took := l.now() - from
		l.drain()
		result := l.delays(from, l.now())
		result["firstWrite"], result["burst"] = (from-began).Seconds()*1e3, took.Seconds()*1e3
		return result
	}
	once()
	awaitCaller()
	return l.failed.into(once())
}

const requestsInFlight = 5

// franz-go sends one request at a time until it has an answer, so this load writes to sockets itself.
func pile(context.Context) answer {
	frame := produceFrame(*topic, 1, acksAll, batchOf(plainCodec, make([]byte, *size)))
	var failed failures
	var all sync.WaitGroup
	for p := range *producers {
		all.Go(func() {
			time.Sleep(*leadIn * time.Duration(p) / time.Duration(*producers))
			socket := must(net.Dial("tcp", *bootstrap))
			defer socket.Close()
			for range requestsInFlight {
				must(socket.Write(frame))
			}
			for range requestsInFlight {
				if err := readProduceAnswer(socket); err != nil {
					failed.add(err)
				}
			}
		})
	}
	awaitCaller()
	began := time.Now()
	all.Wait()
	return failed.into(answer{"records": *producers * requestsInFlight, "thaw": time.Since(began).Seconds()})
}

func readProduceAnswer(socket net.Conn) error {
	var sizeAndID [8]byte
	must(io.ReadFull(socket, sizeAndID[:]))
	body := make([]byte, binary.BigEndian.Uint32(sizeAndID[:])-4)
	must(io.ReadFull(socket, body))
	response := kmsg.ProduceResponse{Version: produceVersion}
	if err := response.ReadFrom(body); err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

func fill(ctx context.Context) answer {
	writes := writer(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer writes.Close()
	all := make([]*kgo.Record, *records)
	for i, content := range values(*records) {
		all[i] = &kgo.Record{Partition: int32(i % *parts), Value: content}
	}
	if err := writes.ProduceSync(ctx, all...).FirstErr(); err != nil {
		fail(err)
	}
	return answer{"failed": 0}
}

// The caller takes the time, so reaching the limit is no failure.
func backlog(ctx context.Context) answer {
	reading, done := context.WithTimeout(ctx, time.Duration(*seconds)*time.Second)
	defer done()
	var all sync.WaitGroup
	for range *groups {
		all.Go(func() {
			reads := member(fmt.Sprintf("%x", rand.Uint64()))
			for got := 0; got < *records && reading.Err() == nil; {
				got += reads.PollFetches(reading).NumRecords()
			}
		})
	}
	all.Wait()
	return answer{"failed": 0}
}

// Here too, reaching the limit is no failure.
func insync(ctx context.Context) answer {
	asks := client()
	defer asks.Close()
	within(time.Duration(*seconds)*time.Second, func() bool {
		all, err := kadm.NewClient(asks).ListTopicsWithInternal(ctx, strings.Fields(*topic)...)
		lacking := 0
		all.EachPartition(func(p kadm.PartitionDetail) { lacking += len(p.Replicas) - len(p.ISR) })
		return err == nil && len(all) > 0 && lacking == 0
	})
	return answer{"failed": 0}
}
