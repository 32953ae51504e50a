package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// A prime, so that the samples fall on every position of a transaction.
	sampledOneIn = 17
	// After the load, the groups get this long to read the rest.
	drainLimit = 10 * time.Second
)

// A sample follows one record. Its times count from the start of the ledger, and 0 means "not yet".
type sample struct {
	sent, acked time.Duration
	read        []time.Duration // by group
}

// A ledger follows records from their producers to all groups. The value of a sampled record begins
// with the ledger's id and the index of its sample.
type ledger struct {
	id                uint64
	began             time.Time
	plain             []byte
	sent, acked, read atomic.Int64
	failed            failures

	lock    sync.Mutex
	samples []*sample
	// The acknowledgements and reads that the samples still lack.
	awaited int
}

func newLedger() *ledger {
	return &ledger{id: rand.Uint64(), began: time.Now(), plain: value()}
}

func (l *ledger) now() time.Duration { return time.Since(l.began) }

// next returns a record, and its sample if it has one.
func (l *ledger) next() (*kgo.Record, *sample) {
	record := kgo.SliceRecord(l.plain)
	if *keys > 0 {
		record.Key = binary.BigEndian.AppendUint64(nil, rand.Uint64N(*keys))
	}
	if l.sent.Add(1)%sampledOneIn != 0 {
		return record, nil
	}
	followed := &sample{sent: l.now(), read: make([]time.Duration, *groups)}
	record.Value = append([]byte(nil), l.plain...)
	binary.BigEndian.PutUint64(record.Value, l.id)
	l.lock.Lock()
	defer l.lock.Unlock()
	binary.BigEndian.PutUint64(record.Value[8:], uint64(len(l.samples)))
	l.samples = append(l.samples, followed)
	l.awaited += 1 + *groups
	return record, followed
}

func (l *ledger) answered(followed *sample, err error) {
	if err != nil {
		l.failed.add(err)
		return
	}
	l.acked.Add(1)
	if followed != nil {
		l.lock.Lock()
		defer l.lock.Unlock()
		followed.acked = l.now()
		l.awaited--
	}
}

func (l *ledger) write(ctx context.Context, writes *kgo.Client) {
	record, followed := l.next()
	writes.Produce(ctx, record, func(_ *kgo.Record, err error) { l.answered(followed, err) })
}

func (l *ledger) received(group int, record *kgo.Record) {
	if len(record.Value) < 16 || binary.BigEndian.Uint64(record.Value) != l.id {
		return
	}
	l.lock.Lock()
	defer l.lock.Unlock()
	if followed := l.samples[binary.BigEndian.Uint64(record.Value[8:])]; followed.read[group] == 0 {
		followed.read[group] = l.now()
		l.awaited--
	}
}

// startGroups returns when each group has its partitions. They read from the present end of the topic.
func (l *ledger) startGroups(ctx context.Context) {
	admin := kadm.NewClient(client())
	defer admin.Close()
	var joining sync.WaitGroup
	for group := range *groups {
		name := fmt.Sprintf("%x-%d", l.id, group)
		var err error
		if !within(time.Minute, func() bool { err = commitEnds(ctx, admin, name); return err == nil }) {
			fail(err)
		}
		joining.Add(1)
		joined := sync.OnceFunc(joining.Done)
		isolation := kgo.ReadUncommitted()
		if *perCommit > 0 {
			isolation = kgo.ReadCommitted()
		}
		reads := member(name, kgo.FetchIsolationLevel(isolation),
			kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { joined() }))
		go func() {
			for {
				fetches := reads.PollFetches(ctx)
				l.read.Add(int64(fetches.NumRecords()))
				fetches.EachRecord(func(record *kgo.Record) { l.received(group, record) })
			}
		}()
	}
	joining.Wait()
}

func commitEnds(ctx context.Context, admin *kadm.Client, group string) error {
	ends, err := admin.ListEndOffsets(ctx, *topic)
	if err != nil {
		return err
	}
	if err := ends.Error(); err != nil {
		return err
	}
	return admin.CommitAllOffsets(ctx, group, ends.Offsets())
}

// member waits for records as long as Java's consumer does.
func member(group string, options ...kgo.Opt) *kgo.Client {
	return client(append(options,
		kgo.ConsumeTopics(*topic), kgo.ConsumerGroup(group), kgo.FetchMaxWait(500*time.Millisecond))...)
}

func within(limit time.Duration, isDone func() bool) bool {
	for began := time.Now(); time.Since(began) < limit; time.Sleep(50 * time.Millisecond) {
		if isDone() {
			return true
		}
	}
	return false
}

func (l *ledger) drain() {
	within(drainLimit, func() bool {
		l.lock.Lock()
		defer l.lock.Unlock()
		return l.awaited == 0
	})
}

// delays covers all samples that were not acknowledged before `from`. A record that a group still
// lacks counts with its delay until `end`; otherwise a reader that stands still would look fast.
func (l *ledger) delays(from, end time.Duration) answer {
	l.lock.Lock()
	defer l.lock.Unlock()
	var sinceCall, sinceAck latencies
	unread := 0
	for _, followed := range l.samples {
		if followed.acked != 0 && followed.acked < from {
			continue
		}
		for _, read := range followed.read {
			if read == 0 {
				read = end
				unread++
			}
			sinceCall.ms = append(sinceCall.ms, (read-followed.sent).Seconds()*1e3)
			if followed.acked != 0 {
				sinceAck.ms = append(sinceAck.ms, max(0, read-followed.acked).Seconds()*1e3)
			}
		}
	}
	result := answer{}
	if len(sinceCall.ms) > 0 {
		all := sinceCall.into(answer{})
		result["p50"], result["p99"] = all["p50"], all["p99"]
		result["unread"] = 100 * float64(unread) / float64(len(sinceCall.ms))
	}
	if len(sinceAck.ms) > 0 {
		all := sinceAck.into(answer{})
		result["ackP50"], result["ackP99"] = all["p50"], all["p99"]
	}
	return result
}
