// The groups of a ledger. They have a process of their own, as applications do. Beside 100 producers,
// they would stand still for over a second whenever Go collects the garbage of those.
package main

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"flag"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var ledgerID = flag.Uint64("ledger", 0, "the id in the records that the groups report")

// A poll is what a group has read at once. An empty one reports that all groups have their partitions.
type poll struct {
	Group, Records int
	At             time.Time
	Samples        []uint64
}

func pollOf(group int, fetches kgo.Fetches) poll {
	got := poll{Group: group, Records: fetches.NumRecords(), At: time.Now()}
	fetches.EachRecord(func(record *kgo.Record) {
		if len(record.Value) >= 16 && binary.BigEndian.Uint64(record.Value) == *ledgerID {
			got.Samples = append(got.Samples, binary.BigEndian.Uint64(record.Value[8:]))
		}
	})
	return got
}

// readInGroups reports all polls until its standard input ends.
func readInGroups(ctx context.Context) answer {
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		os.Exit(0)
	}()
	// The groups must not wait for the ledger's process.
	polls := make(chan poll, 65_536)
	joinGroups(ctx, polls)
	reports := gob.NewEncoder(os.Stdout)
	for next := (poll{}); ; next = <-polls {
		if err := reports.Encode(next); err != nil {
			fail(err)
		}
	}
}

// joinGroups returns when each group has its partitions. They read from the present end of the topic.
func joinGroups(ctx context.Context, polls chan<- poll) {
	admin := kadm.NewClient(client())
	defer admin.Close()
	var joining sync.WaitGroup
	for group := range *groups {
		name := fmt.Sprintf("%x-%d", *ledgerID, group)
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
				polls <- pollOf(group, reads.PollFetches(ctx))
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
