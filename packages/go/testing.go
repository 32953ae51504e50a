package samsa

import (
	"strings"
	"sync"
	"testing"
)

// T is the part of testing.TB that this package uses. Ginkgo's GinkgoT() has it too.
type T interface {
	Name() string
	Helper()
	Cleanup(func())
	Log(...any)
	Error(...any)
	Fatal(...any)
}

// StartFor starts a cluster as Start does, and stops it when the test ends.
// The test fails if one of its faults has met no request.
//
// Under `samsa run --control`, a test without options gets that cluster after a Reset.
func StartFor(t T, options ...string) *Cluster {
	t.Helper()
	cluster, err := Start(options...)
	check(t, err)
	if cluster == ofRun {
		cluster.Reset(t)
		return cluster
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() { cluster.checkFaults(t) })
	return cluster
}

// Reset gives the test the cluster in its initial state. The test fails if one of its faults has met no request.
// A parallel test that calls Reset waits until this test has ended.
func (c *Cluster) Reset(t T) {
	t.Helper()
	c.takeTurn(t)
	c.Post(t, "/reset", "{}")
}

// A test whose fault has met no request has not tested it.
func (c *Cluster) checkFaults(t T) {
	if !c.hasFaults.Swap(false) {
		return
	}
	result, err := c.Request("POST", "/reset", "{}")
	if err != nil {
		t.Error(err)
	} else if unmet := result["unmetFaults"]; unmet != nil {
		t.Error(unmet)
	}
}

// enter does not wait for the test itself, or for a test of which it is a subtest.
func (c *Cluster) enter(name string, mayWait bool) bool {
	c.turns.L.Lock()
	defer c.turns.L.Unlock()
	for len(c.holders) > 0 && !strings.HasPrefix(name+"/", c.holders[len(c.holders)-1]+"/") {
		if !mayWait {
			return false
		}
		c.turns.Wait()
	}
	c.holders = append(c.holders, name)
	return true
}

// withoutSlot waits without one of the slots of -parallel, which the subtests of another test may need.
// A test has no slot during its cleanup if it had a parallel subtest.
func withoutSlot(t T, wait func()) {
	wait = sync.OnceFunc(wait)
	// The context has ended during the cleanup, which must not start subtests.
	if test, ok := t.(*testing.T); ok && test.Context().Err() == nil {
		test.Run("samsa-waits", func(t *testing.T) {
			t.Cleanup(wait)
			t.Run("for-reset", func(t *testing.T) { t.Parallel() })
		})
	}
	// -run or -failfast may have left the subtest out.
	wait()
}

func (c *Cluster) takeTurn(t T) {
	if !c.enter(t.Name(), false) {
		withoutSlot(t, func() { c.enter(t.Name(), true) })
	}
	t.Cleanup(func() {
		c.checkFaults(t)
		c.turns.L.Lock()
		defer c.turns.L.Unlock()
		c.holders = c.holders[:len(c.holders)-1]
		c.turns.Broadcast()
	})
}

func check(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
