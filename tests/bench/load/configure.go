// The settings of a topic, and the wait for its compaction.
//
//	load configure -t TOPIC -set NAME=VALUE
//	load cleaned   -t TOPIC -n RECORDS       until partition 0 has lost that many records at its start
package main

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var setting = flag.String("set", "", "NAME=VALUE")

func configure(ctx context.Context) answer {
	asks := client()
	defer asks.Close()
	name, value, _ := strings.Cut(*setting, "=")
	change := []kadm.AlterConfig{{Name: name, Value: &value}}
	var err error
	// A new topic reaches each broker in its own time.
	if !within(10*time.Second, func() bool {
		err = must(kadm.NewClient(asks).AlterTopicConfigs(ctx, change, *topic))[0].Err
		return err == nil
	}) {
		fail(fmt.Errorf("%s: %w", *setting, err))
	}
	return answer{"failed": 0}
}

// It asks seldom and for one batch, because the answers count as CPU time of the broker.
func cleaned(ctx context.Context) answer {
	start := map[string]map[int32]kgo.Offset{*topic: {0: kgo.NewOffset().AtStart()}}
	if !within(time.Minute, func() bool {
		time.Sleep(450 * time.Millisecond)
		reads := client(kgo.ConsumePartitions(start), kgo.FetchMaxPartitionBytes(1))
		defer reads.Close()
		first := reads.PollRecords(ctx, 1).Records()
		return len(first) > 0 && first[0].Offset >= int64(*records)
	}) {
		fail(fmt.Errorf("%s is not compacted after a minute", *topic))
	}
	return answer{"failed": 0}
}
