package main

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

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
	readers           *exec.Cmd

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

// startGroups returns when each group has its partitions. The groups end with this process.
func (l *ledger) startGroups() {
	if *groups == 0 {
		return
	}
	l.readers = exec.Command(must(os.Executable()), append([]string{"groups", "-ledger", fmt.Sprint(l.id)}, os.Args[2:]...)...)
	l.readers.Stderr = os.Stderr
	must(l.readers.StdinPipe())
	reports := gob.NewDecoder(must(l.readers.StdoutPipe()))
	if err := l.readers.Start(); err != nil {
		fail(err)
	}
	take := func() {
		var next poll
		if err := reports.Decode(&next); err != nil {
			fail(fmt.Errorf("the groups have ended: %w", err))
		}
		l.received(next)
	}
	take()
	go func() {
		for {
			take()
		}
	}()
}

func (l *ledger) received(got poll) {
	l.read.Add(int64(got.Records))
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, index := range got.Samples {
		if followed := l.samples[index]; followed.read[got.Group] == 0 {
			followed.read[got.Group] = got.At.Sub(l.began)
			l.awaited--
		}
	}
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
