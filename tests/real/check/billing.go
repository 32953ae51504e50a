// Billing services and a job with franz-go. The argument names the variant.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	background = context.Background()
	brokers    = kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...)
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func inGroup(more ...kgo.Opt) []kgo.Opt {
	return append(more, brokers, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
}

func invoiceOf(order *kgo.Record) *kgo.Record {
	value := fmt.Appendf(nil, `{"order":%s,"issued":%d}`, order.Value, time.Now().UnixMilli())
	return &kgo.Record{Topic: "invoices", Key: order.Key, Value: value}
}

// eachPoll hands over the orders of each poll, until SIGTERM.
func eachPoll(poll func(context.Context) kgo.Fetches, bill func([]*kgo.Record)) {
	running, stop := signal.NotifyContext(background, syscall.SIGTERM)
	defer stop()
	for running.Err() == nil {
		fetches := poll(running)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		if orders := fetches.Records(); len(orders) > 0 {
			bill(orders)
		}
	}
}

// The client commits the offsets of a poll only after the next poll has begun.
func service(options ...kgo.Opt) {
	client, err := kgo.NewClient(inGroup(append(options, kgo.AutoCommitInterval(time.Second))...)...)
	must(err)
	defer client.Close()
	eachPoll(client.PollFetches, func(orders []*kgo.Record) {
		for _, order := range orders {
			must(client.ProduceSync(background, invoiceOf(order)).FirstErr())
		}
	})
}

// Each process has its own transactional id, and the group fences a zombie (KIP-447).
func transactionalService() {
	session, err := kgo.NewGroupTransactSession(inGroup(
		kgo.TransactionalID("billing-"+rand.Text()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	must(err)
	defer session.Close()
	eachPoll(session.PollFetches, func(orders []*kgo.Record) {
		must(session.Begin())
		var invoices []*kgo.Record
		for _, order := range orders {
			invoices = append(invoices, invoiceOf(order))
		}
		sendErr := session.ProduceSync(background, invoices...).FirstErr()
		_, err := session.End(background, kgo.TransactionEndTry(sendErr == nil))
		must(err)
		must(sendErr)
	})
}

// firstProduce closes its channel when the client has sent its first Produce request.
type firstProduce struct {
	once sync.Once
	sent chan struct{}
}

func (hook *firstProduce) OnBrokerWrite(_ kgo.BrokerMetadata, api int16, _ int, _, _ time.Duration, _ error) {
	if api == 0 {
		hook.once.Do(func() { close(hook.sent) })
	}
}

// monthlyJob bills each subscriber once, and exits.
func monthlyJob(flushes bool) {
	first := &firstProduce{sent: make(chan struct{})}
	client, err := kgo.NewClient(brokers, kgo.WithHooks(first))
	must(err)
	for _, customer := range []string{"ada", "grace", "alan", "edsger", "barbara", "donald"} {
		value := fmt.Appendf(nil, `{"subscriber":%q,"cents":990}`, customer)
		invoice := &kgo.Record{Topic: "invoices", Key: []byte(customer), Value: value}
		client.Produce(background, invoice, func(_ *kgo.Record, err error) { must(err) })
	}
	if flushes {
		must(client.Flush(background))
	} else {
		// The job must work without faults, however long a busy machine takes to connect it.
		<-first.sent
		time.Sleep(2 * time.Second)
	}
}

func main() {
	switch os.Args[1] {
	case "acks-1":
		service(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "acks-all":
		service()
	case "transactions":
		transactionalService()
	case "job-sleeps":
		monthlyJob(false)
	case "job-flushes":
		monthlyJob(true)
	default:
		log.Fatalf("unknown variant %s", os.Args[1])
	}
}
