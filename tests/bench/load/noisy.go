// The noisy clients of the phase "neighbours". day/noisy-clients.ts describes them.
//
//	load noisy -kind KIND -t TOPIC [-sasl ADDRESS]   TOPIC is that of the quiet clients
//
// It goes in the steps of quiet.go: it prepares, joins, reports its rates, leaves, and deletes its topics.
package main

import (
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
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
	noisyKind   = flag.String("kind", "none", "the noisy client")
	saslAddress = flag.String("sasl", "", "the noisy broker's listener for SCRAM-SHA-256")
)

// A neighbour is what all noisy clients have.
type neighbour struct {
	// It lasts as long as the process.
	ctx     context.Context
	asks    *kgo.Client
	admin   *kadm.Client
	address string
	topics  []string
	// The client's own operations, and the writes that accompany it.
	own, beside atomic.Int64
}

// A joining starts a prepared client, and returns when it is as noisy as it gets. The client leaves
// when the context ends.
type joining func(stay context.Context)

var noisyKinds = map[string]func(*neighbour) joining{
	"none": func(*neighbour) joining { return func(context.Context) {} },
	"gzip": (*neighbour).gzip, "uploads": (*neighbour).uploads, "bulk": (*neighbour).bulk,
	"deleted": (*neighbour).deleted, "stalled": (*neighbour).stalled, "habits": (*neighbour).habits,
	"idle": (*neighbour).idle, "logins": (*neighbour).logins, "share": (*neighbour).share,
	"quota": (*neighbour).quota, "sessions": (*neighbour).sessions,
}

func noisy(ctx context.Context) answer {
	prepare, isKnown := noisyKinds[*noisyKind]
	if !isKnown {
		fail(fmt.Errorf("no noisy client %q", *noisyKind))
	}
	n := &neighbour{ctx: ctx, asks: client()}
	n.admin = kadm.NewClient(n.asks)
	for _, broker := range must(n.admin.ListBrokers(ctx)) {
		if broker.NodeID == noisyBroker {
			n.address = net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))
		}
	}
	join := prepare(n)
	step(answer{})

	stay, leave := context.WithCancel(ctx)
	join(stay)
	began, own, beside := time.Now(), n.own.Load(), n.beside.Load()
	step(answer{})

	took := time.Since(began).Seconds()
	rates := answer{"own": float64(n.own.Load()-own) / took, "beside": float64(n.beside.Load()-beside) / took}
	leave()
	step(rates)

	endCompanions()
	if len(n.topics) > 0 {
		check(must(n.admin.DeleteTopics(ctx, n.topics...)).Error())
	}
	for {
		step(answer{})
	}
}

// Writers with this context stay after the noisy client has left.
var companions, endCompanions = context.WithCancel(context.Background())

// The rules of a broker need about this long to react to a new load.
const settling = 700 * time.Millisecond

// newTopic gives all partitions the same replicas.
func (n *neighbour) newTopic(partitions int, brokers []int32) string {
	name := fmt.Sprintf("%s-%x", *noisyKind, rand.Uint32())
	placeTopic(n.ctx, n.asks, name, slices.Repeat([][]int32{brokers}, partitions)...)
	n.topics = append(n.topics, name)
	return name
}

// flood keeps five requests in flight on each connection, as Java's producer does.
func (n *neighbour) flood(stay context.Context, connections int, frame []byte, count *atomic.Int64) {
	for range connections {
		go func() {
			w := dial(stay, n.address)
			for range requestsInFlight - 1 {
				w.send(frame)
			}
			w.repeat(frame, 0, count)
		}()
	}
}

// repeat sends a Produce request, reads a response, and pauses.
func (w wire) repeat(frame []byte, pause time.Duration, count *atomic.Int64) {
	for ; ; time.Sleep(pause) {
		w.send(frame)
		w.acknowledged()
		count.Add(1)
	}
}

// logBatch has 4,000 lines of a web server's log: 900 kB, which gzip packs into a twentieth.
func logBatch() []byte {
	lines := make([][]byte, 4_000)
	for i := range lines {
		lines[i] = fmt.Appendf(nil, `10.0.0.%d - - [12/Mar/2026:09:14:%02d +0000] "GET /catalogue/items/%d?view=full HTTP/1.1" 200 %d `+
			`"https://shop.example/catalogue/search" "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0"`,
			i%16, i/100, i*6_007%90_000, 500+i%89)
	}
	return batchOf(gzipCodec, lines...)
}

// bulkBatch has 100 kB.
func bulkBatch() []byte {
	return batchOf(plainCodec, slices.Repeat([][]byte{make([]byte, 1_000)}, 100)...)
}

func (n *neighbour) gzip() joining {
	frame := produceFrame(n.newTopic(1, alone), 1, acksAll, logBatch())
	keyed := writer(kgo.DefaultProduceTopic(n.newTopic(48, asFollower)))
	content := make([]byte, 200)
	return func(stay context.Context) {
		go func() {
			for ; stay.Err() == nil; time.Sleep(40 * time.Millisecond) {
				for range 20 {
					keyed.Produce(stay, kgo.KeySliceRecord(fmt.Append(nil, rand.Uint32()), content), func(_ *kgo.Record, err error) {
						if stay.Err() == nil {
							check(err)
							n.beside.Add(1)
						}
					})
				}
			}
		}()
		n.flood(stay, 2, frame, &n.own)
		time.Sleep(settling)
	}
}

func (n *neighbour) uploads() joining {
	const clients, pieces, duration = 100, 30, 3 * time.Second
	small := produceFrame(n.newTopic(50, alone), 50, 1, batchOf(plainCodec, value()))
	large := produceFrame(n.newTopic(1, alone), 1, 1, batchOf(plainCodec, make([]byte, 1_000_000)))
	return func(stay context.Context) {
		n.flood(stay, 40, small, &n.beside)
		for range clients {
			go func() {
				for w := dial(stay, n.address); ; n.own.Add(1) {
					for piece := range slices.Chunk(large, len(large)/pieces+1) {
						time.Sleep(duration / pieces)
						w.send(piece)
					}
					w.acknowledged()
				}
			}()
			time.Sleep(duration / clients)
		}
	}
}

func (n *neighbour) bulk() joining {
	frame := produceFrame(n.newTopic(1, asLeader), 1, acksAll, bulkBatch())
	return func(stay context.Context) {
		n.flood(stay, 4, frame, &n.own)
		time.Sleep(settling)
	}
}

func (n *neighbour) quota() joining {
	check(must(n.admin.AlterClientQuotas(n.ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &clientID}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1e6}},
	}}))[0].Err)
	name := n.newTopic(1, asLeader)
	frame := produceFrame(name, 1, acksAll, bulkBatch())
	large := produceFrame(name, 1, 1, batchOf(plainCodec, make([]byte, 1_000_000)))
	return func(stay context.Context) {
		// A new client may first use up the quota of ten seconds. The broker then begins to throttle it.
		w := dial(stay, n.address)
		for began := time.Now(); ; {
			response := kmsg.ProduceResponse{Version: produceVersion}
			w.send(large)
			if w.receive(&response); response.ThrottleMillis > 0 {
				break
			}
			if time.Since(began) > 30*time.Second {
				fail(fmt.Errorf("the client was not throttled within 30 s"))
			}
		}
		w.close()
		n.flood(stay, 4, frame, &n.own)
	}
}

func (n *neighbour) habits() joining {
	const partitions = 20
	name := n.newTopic(partitions, asLeader)
	costly, small := produceFrame(name, partitions, 1, logBatch()), produceFrame(name, 1, 1, batchOf(plainCodec, value()))
	return func(stay context.Context) {
		w := dial(stay, n.address)
		w.send(costly)
		w.acknowledged()
		time.Sleep(settling)
		go w.repeat(small, 0, &n.own)
	}
}

// fetchOf asks for all these offsets at once, and for a new session.
func fetchOf(offsets kadm.ListedOffsets, partitionBytes int32) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.SessionEpoch, request.MinBytes, request.MaxBytes = 11, 0, 1, 50<<20
	for name, partitions := range offsets {
		wanted := kmsg.FetchRequestTopic{Topic: name}
		for _, at := range partitions {
			wanted.Partitions = append(wanted.Partitions, kmsg.FetchRequestTopicPartition{
				Partition: at.Partition, FetchOffset: at.Offset, PartitionMaxBytes: partitionBytes, CurrentLeaderEpoch: -1, LogStartOffset: -1,
			})
		}
		request.Topics = append(request.Topics, wanted)
	}
	return request
}

// fetchOn fetches once, and moves the offsets to the high watermarks.
func (w wire) fetchOn(offsets kadm.ListedOffsets) {
	response := w.ask(fetchOf(offsets, 1<<20)).(*kmsg.FetchResponse)
	check(kerr.ErrorForCode(response.ErrorCode))
	for _, got := range response.Topics {
		for _, partition := range got.Partitions {
			check(kerr.ErrorForCode(partition.ErrorCode))
			offsets[got.Topic][partition.Partition] = kadm.ListedOffset{Partition: partition.Partition, Offset: partition.HighWatermark}
		}
	}
}

func (n *neighbour) sessions() joining {
	name := n.newTopic(199, alone)
	go dial(companions, n.address).repeat(produceFrame(name, 150, 1, batchOf(plainCodec, value())), quietPause, &n.beside)
	return func(stay context.Context) {
		offsets := must(n.admin.ListEndOffsets(stay, name, *topic))
		// Another broker leads the second quiet partition.
		delete(offsets[*topic], 1)
		// Brokers keep 1,000 sessions by default. Several connections open so many sooner than one.
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() {
				own := kadm.ListedOffsets{name: maps.Clone(offsets[name]), *topic: maps.Clone(offsets[*topic])}
				w := dial(stay, n.address)
				defer w.close()
				for range 100 {
					w.fetchOn(own)
				}
			})
		}
		all.Wait()
		go func() {
			for w := dial(stay, n.address); ; n.own.Add(1) {
				w.fetchOn(offsets)
			}
		}()
	}
}

func (n *neighbour) stalled() joining {
	name := n.newTopic(1, asLeader)
	frame := produceFrame(name, 1, acksAll, bulkBatch())
	starts := must(n.admin.ListStartOffsets(n.ctx, name))
	return func(stay context.Context) {
		n.flood(stay, 4, frame, &n.beside)
		// Each response then has more than the buffers of a socket take.
		await("10 MB to read", func() bool { return n.beside.Load() >= 100 })
		w, request := dial(stay, n.address), fetchOf(starts, 10<<20)
		request.SessionEpoch = -1
		check(kerr.ErrorForCode(w.ask(request).(*kmsg.FetchResponse).Topics[0].Partitions[0].ErrorCode))
		for range requestsInFlight {
			w.send(frameOf(request))
		}
		time.Sleep(settling / 2)
	}
}

// fetchCounter is a hook of franz-go.
type fetchCounter struct{ count *atomic.Int64 }

func (f fetchCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Fetch.Int16() {
		f.count.Add(1)
	}
}

func (n *neighbour) deleted() joining {
	remaining, doomed := n.newTopic(1, asLeader), n.newTopic(1, asLeader)
	return func(stay context.Context) {
		// It has franz-go's own pauses between retries, and the maximum wait of Java's consumer.
		reads := must(kgo.NewClient(kgo.SeedBrokers(n.address), kgo.ConsumeTopics(remaining, doomed),
			kgo.FetchMaxWait(500*time.Millisecond), kgo.WithHooks(fetchCounter{&n.own})))
		for got := 0; got < 2; {
			got += reads.PollFetches(stay).NumRecords()
		}
		go func() {
			defer reads.Close()
			for stay.Err() == nil {
				reads.PollFetches(stay)
			}
		}()
		must(n.admin.DeleteTopic(stay, doomed))
		n.topics = []string{remaining}
		time.Sleep(settling)
	}
}

func (n *neighbour) idle() joining {
	return func(stay context.Context) {
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				for range 100 {
					dial(stay, n.address).ask(&kmsg.ApiVersionsRequest{})
				}
			})
		}
		all.Wait()
	}
}

func (n *neighbour) share() joining {
	const partitions = 6
	name := n.newTopic(partitions, asLeader)
	startAtEarliest(n.ctx, name)
	frame := produceFrame(name, partitions, acksAll, batchOf(plainCodec, values(20)...))
	return func(stay context.Context) {
		go dial(stay, n.address).repeat(frame, 5*time.Millisecond, &n.beside)
		for range 4 {
			go func() {
				reads := client(kgo.ConsumeTopics(name), kgo.ShareGroup(name), kgo.ShareMaxRecords(500), kgo.FetchMaxWait(500*time.Millisecond))
				defer reads.Close()
				// Each poll accepts the records of the previous one.
				for stay.Err() == nil {
					n.own.Add(int64(reads.PollFetches(stay).NumRecords()))
				}
			}()
		}
		await("the share group's first records", func() bool { return n.own.Load() > 0 })
		time.Sleep(settling / 2)
	}
}

func (n *neighbour) logins() joining {
	const iterations = 4_096
	// A library would derive this key for each login, and so use more CPU than the broker.
	salt := []byte("the benchmark's salt")
	salted := must(pbkdf2.Key(sha256.New, "secret", salt, iterations, sha256.Size))
	check(must(n.admin.AlterUserSCRAMs(n.ctx, nil, []kadm.UpsertSCRAM{
		{User: clientID, Mechanism: kadm.ScramSha256, Iterations: iterations, Salt: salt, SaltedPassword: salted},
	})).Error())
	await("the first login", func() bool { return logIn(n.ctx, salted) == nil })
	return func(stay context.Context) {
		for range 20 {
			go func() {
				for ; ; n.own.Add(1) {
					check(logIn(stay, salted))
				}
			}()
		}
		time.Sleep(settling)
	}
}

// logIn connects, authenticates with SCRAM-SHA-256 (RFC 5802), and disconnects.
func logIn(ctx context.Context, salted []byte) error {
	w := dial(ctx, *saslAddress)
	defer w.close()
	sign := func(key []byte, text string) []byte {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	say := func(text string) (string, error) {
		response := w.ask(&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte(text)}).(*kmsg.SASLAuthenticateResponse)
		return string(response.SASLAuthBytes), kerr.ErrorForCode(response.ErrorCode)
	}
	handshake := w.ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "SCRAM-SHA-256"})
	check(kerr.ErrorForCode(handshake.(*kmsg.SASLHandshakeResponse).ErrorCode))
	first := fmt.Sprintf("n=%s,r=%x", clientID, rand.Uint64())
	challenge, err := say("n,," + first)
	if err != nil {
		return err
	}
	nonce, _, _ := strings.Cut(challenge, ",")
	final, key := "c=biws,"+nonce, sign(salted, "Client Key")
	stored := sha256.Sum256(key)
	subtle.XORBytes(key, key, sign(stored[:], first+","+challenge+","+final))
	_, err = say(final + ",p=" + base64.StdEncoding.EncodeToString(key))
	return err
}
