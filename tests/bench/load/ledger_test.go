package main

import (
	"maps"
	"testing"
	"time"
)

func TestRecordsThatNobodyHasReadCountUntilTheEnd(t *testing.T) {
	at := func(sent, acked, read time.Duration) *sample {
		return &sample{sent * time.Second, acked * time.Second, []time.Duration{read * time.Second}}
	}
	ofWarmUp, read, readBeforeAck := at(1, 2, 0), at(10, 11, 13), at(10, 12, 11)
	unread, unacknowledged := at(10, 14, 0), at(5, 0, 0)
	l := ledger{samples: []*sample{ofWarmUp, read, readBeforeAck, unread, unacknowledged}}

	got := l.delays(10*time.Second, 30*time.Second)
	wanted := answer{"p50": 20e3, "p99": 25e3, "ackP50": 2e3, "ackP99": 16e3, "unread": 50.0}
	if !maps.Equal(got, wanted) {
		t.Errorf("got %v, wanted %v", got, wanted)
	}
}
