// The quiet clients of the phase "neighbours", and the busy loops beside them.
//
//	load quiet -t TOPIC   reports its delays since the previous step, at each step
//	load spin  -n LOOPS   keeps that many threads busy
//
// Both go in steps: they print a line of JSON, and continue when they get a line. They exit when their
// standard input ends, so they never outlive their caller.
package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// All noisy clients use this broker.
	noisyBroker = 1
	quietPause  = 20 * time.Millisecond
	largeBytes  = 70_000
)

var (
	alone       = []int32{noisyBroker}
	asLeader    = []int32{noisyBroker, 2, 3}
	asFollower  = []int32{2, noisyBroker, 3}
	callerLines = bufio.NewScanner(os.Stdin)
	stepsDone   = 0
)

// step reports a result, and returns when the caller asks for the next one.
func step(result answer) {
	fmt.Printf("step %d %s\n", stepsDone, must(json.Marshal(result)))
	stepsDone++
	if !callerLines.Scan() {
		os.Exit(0)
	}
}

func spin(context.Context) answer {
	runtime.GOMAXPROCS(*records + 1)
	for range *records {
		go func() {
			runtime.LockOSThread()
			for {
			}
		}()
	}
	for {
		step(answer{})
	}
}

// A stopwatch times operations, which may overlap.
type stopwatch struct {
	lock   sync.Mutex
	lastID uint64
	open   map[uint64]time.Time
	doneMs []float64
}

func (s *stopwatch) begin(now time.Time) uint64 {
	s.lock.Lock()
	defer s.lock.Unlock()
	if s.open == nil {
		s.open = map[uint64]time.Time{}
	}
	s.lastID++
	s.open[s.lastID] = now
	return s.lastID
}

func (s *stopwatch) end(id uint64, now time.Time) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if began, isOpen := s.open[id]; isOpen {
		s.doneMs = append(s.doneMs, now.Sub(began).Seconds()*1e3)
		delete(s.open, id)
	}
}

// cut returns the times since the previous cut. An open operation counts with its time so far, since a
// client that stands still would otherwise look fast.
func (s *stopwatch) cut(now time.Time) []float64 {
	s.lock.Lock()
	defer s.lock.Unlock()
	times := s.doneMs
	s.doneMs = nil
	for _, began := range s.open {
		times = append(times, now.Sub(began).Seconds()*1e3)
	}
	return times
}

// timeOne runs one operation of a quiet client, and the pause after it.
func (s *stopwatch) timeOne(operation func() error) {
	id := s.begin(time.Now())
	check(operation())
	s.end(id, time.Now())
	time.Sleep(quietPause)
}

// A route times one partition. The partitions have separate figures, because the median of a fast and
// a slow one would jump between the two.
type route struct{ small, large, read stopwatch }

// cut returns the times of the three kinds. If one write has blocked the producer for the whole time,
// the other kinds have waited for it, and get its time.
func (r *route) cut(now time.Time) (small, large, read []float64) {
	small, large, read = r.small.cut(now), r.large.cut(now), r.read.cut(now)
	if len(small) == 0 {
		small = large
	}
	if len(large) == 0 {
		large = small
	}
	if len(read) == 0 {
		read = small
	}
	return small, large, read
}

func (r *route) write(ctx context.Context, partition int32) {
	writes := promptWriter()
	small, large := value(), make([]byte, largeBytes)
	send := func(key, content []byte) error {
		return writes.ProduceSync(ctx, &kgo.Record{Partition: partition, Key: key, Value: content}).FirstErr()
	}
	for {
		r.small.timeOne(func() error { return send(binary.BigEndian.AppendUint64(nil, r.read.begin(time.Now())), small) })
		r.large.timeOne(func() error { return send(nil, large) })
	}
}

func quiet(ctx context.Context) answer {
	asks := client()
	ofTransactions := *topic + "-transactions"
	for _, name := range []string{*topic, ofTransactions} {
		placeTopic(ctx, asks, name, asLeader, asFollower)
	}
	var routes [2]route
	var transactions stopwatch
	var progress [len(routes) + 1]atomic.Bool
	reads := quietMember(ctx, asks)
	go func() {
		for {
			reads.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
				if len(record.Key) == 8 {
					routes[record.Partition].read.end(binary.BigEndian.Uint64(record.Key), time.Now())
					progress[record.Partition].Store(true)
				}
			})
		}
	}()
	for partition := range routes {
		go routes[partition].write(ctx, int32(partition))
	}
	go func() {
		id := coordinatedName(ctx, kadm.NewClient(asks).FindTxnCoordinators)
		writes := promptWriter(kgo.TransactionalID(id), kgo.DefaultProduceTopic(ofTransactions))
		for content := value(); ; progress[len(routes)].Store(true) {
			transactions.timeOne(func() error { return commitTwo(ctx, writes, content) })
		}
	}()
	for i := range progress {
		await("the first operations of the quiet clients", progress[i].Load)
	}
	for {
		now := time.Now()
		times := map[string][]float64{"transaction": transactions.cut(now)}
		for partition, role := range []string{"Leader", "Follower"} {
			times["small"+role], times["large"+role], times["read"+role] = routes[partition].cut(now)
		}
		step(mediansOf(times))
	}
}

// mediansOf has the median of each kind, and the worst p99 of all kinds.
func mediansOf(times map[string][]float64) answer {
	result, worst := answer{}, 0.0
	for name, ms := range times {
		if len(ms) > 0 {
			all := (&latencies{ms: ms}).into(answer{})
			result[name], worst = all["p50"], max(worst, all["p99"].(float64))
		}
	}
	result["worstP99"] = worst
	return result
}

func commitTwo(ctx context.Context, writes *kgo.Client, content []byte) error {
	check(writes.BeginTransaction())
	check(writes.ProduceSync(ctx, &kgo.Record{Value: content}, &kgo.Record{Partition: 1, Value: content}).FirstErr())
	return writes.EndTransaction(ctx, kgo.TryCommit)
}

// quietMember reads from the present end of the topic.
func quietMember(ctx context.Context, asks *kgo.Client) *kgo.Client {
	admin := kadm.NewClient(asks)
	group := coordinatedName(ctx, admin.FindGroupCoordinators)
	await("the group's first commit", func() bool { return commitEnds(ctx, admin, group) == nil })
	return member(group)
}

// coordinatedName returns a new id whose coordinator is the noisy broker, so that runs compare.
func coordinatedName(ctx context.Context, find func(context.Context, ...string) kadm.FindCoordinatorResponses) (name string) {
	await("a coordinator on the noisy broker", func() bool {
		names := make([]string, 20)
		for i := range names {
			names[i] = fmt.Sprintf("%x", rand.Uint64())
		}
		for _, found := range find(ctx, names...) {
			if found.Err == nil && found.NodeID == noisyBroker {
				name = found.Name
			}
		}
		return name != ""
	})
	return name
}

func promptWriter(options ...kgo.Opt) *kgo.Client {
	return writer(append([]kgo.Opt{
		kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(1_000_000), kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}, options...)...)
}

// placeTopic creates a topic with these replicas for its partitions, unless it exists. It writes a
// record to each partition, so the leaders are ready when it returns.
func placeTopic(ctx context.Context, asks *kgo.Client, name string, assignment ...[]int32) {
	wanted := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	configs := map[string]int{"retention.bytes": 256 << 20, "segment.bytes": 128 << 20, "min.insync.replicas": min(2, len(assignment[0]))}
	for key, number := range configs {
		wanted.Configs = append(wanted.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: kmsg.StringPtr(fmt.Sprint(number))})
	}
	var firsts []*kgo.Record
	for partition, brokers := range assignment {
		wanted.ReplicaAssignment = append(wanted.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(partition), Replicas: brokers})
		firsts = append(firsts, &kgo.Record{Topic: name, Partition: int32(partition)})
	}
	request := kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{wanted}, TimeoutMillis: 60_000}
	await("the creation of "+name, func() bool {
		err := kerr.ErrorForCode(must(request.RequestWith(ctx, asks)).Topics[0].ErrorCode)
		// A broker of a new cluster may still be registering.
		if errors.Is(err, kerr.InvalidReplicaAssignment) {
			return false
		}
		doneOnce(err, kerr.TopicAlreadyExists)
		return true
	})
	writes := promptWriter()
	defer writes.Close()
	check(writes.ProduceSync(ctx, firsts...).FirstErr())
}

func await(what string, isDone func() bool) {
	if !within(time.Minute, isDone) {
		fail(fmt.Errorf("waited a minute for %s", what))
	}
}

func check(err error) {
	if err != nil {
		fail(err)
	}
}
