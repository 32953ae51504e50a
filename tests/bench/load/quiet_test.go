package main

import (
	"slices"
	"testing"
	"time"
)

func atMs(ms int64) time.Time { return time.UnixMilli(ms) }

func TestAnOpenOperationCountsWithItsTimeSoFar(t *testing.T) {
	var watch stopwatch
	watch.end(watch.begin(atMs(0)), atMs(500))
	slow := watch.begin(atMs(1_000))
	if got := watch.cut(atMs(3_000)); !slices.Equal(got, []float64{500, 2_000}) {
		t.Errorf("the first window has %v", got)
	}
	watch.end(slow, atMs(4_000))
	if got := watch.cut(atMs(5_000)); !slices.Equal(got, []float64{3_000}) {
		t.Errorf("the second window has %v", got)
	}
}

func TestABlockedProducerHasAllFigures(t *testing.T) {
	var blocked route
	blocked.large.begin(atMs(0))
	small, large, read := blocked.cut(atMs(3_000))
	if got := slices.Concat(small, large, read); !slices.Equal(got, []float64{3_000, 3_000, 3_000}) {
		t.Errorf("the window has %v", got)
	}
}
