// It needs no client library.
package orders

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"samsa.test/samsa"
)

func same[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func start(t *testing.T, options ...string) *samsa.Cluster {
	t.Helper()
	cluster, err := samsa.Start(options...)
	same(t, fmt.Sprint(err), "<nil>")
	return cluster
}

func listens(address string) bool {
	connection, err := net.Dial("tcp", address)
	return err == nil && connection.Close() == nil
}

const oneRecord = `{"records": [{"value": "a"}]}`

func TestOneBrokerRunsUntilClose(t *testing.T) {
	cluster := start(t)
	same(t, cluster.Brokers, []string{cluster.BootstrapServers})
	same(t, listens(cluster.BootstrapServers), true)
	same(t, []error{cluster.Terminate(context.Background()), cluster.Close()}, []error{nil, nil})
	same(t, listens(cluster.BootstrapServers), false)
}

func TestTheGarbageCollectorStopsNothing(t *testing.T) {
	address := start(t).BootstrapServers
	runtime.GC()
	runtime.GC()
	// A cluster that has begun to stop is gone before another one has started and stopped.
	start(t).Close()
	same(t, listens(address), true)
}

func TestRecordsKeepTheirBytes(t *testing.T) {
	cluster := samsa.StartFor(t, "--setup", "setup.yaml")
	body, _ := os.ReadFile("records.json")
	cluster.Post(t, "/topics/mixed", string(body))
	all := cluster.Records(t, "mixed")
	text, binary, tombstone := all[0], all[1], all[2]
	same(t, string(text.Key), "ü\"\n\x01")
	same(t, text.Timestamp.UnixMilli(), 1700000000123)
	same(t, text.Headers, map[string][][]byte{"twice": {{'a'}, {'b'}}, "none": {nil}})
	same(t, [][]byte{binary.Key, binary.Value, binary.Headers["raw"][0]}, [][]byte{{255}, {254, 255}, {255}})
	same(t, [][]byte{tombstone.Key, tombstone.Value}, [][]byte{{}, nil})
	same(t, []int64{int64(tombstone.Partition), tombstone.Offset}, []int64{1, 2})

	var order struct{ ID, Total int64 }
	same(t, text.Decode(&order), nil)
	same(t, cluster.UntilRecords(t, "typed", 1)[0].Decode(&order), nil)
	same(t, []int64{order.ID, order.Total}, []int64{9007199254740993, 7})
	same(t, cluster.SchemaRegistryURL[:7], "http://")
}

func TestRecordsStayUntilAReset(t *testing.T) {
	cluster := samsa.StartFor(t)
	write := func(t *testing.T) int {
		cluster.Post(t, "/topics/a/records", oneRecord)
		return len(cluster.Records(t, "a"))
	}
	same(t, []int{write(t), write(t)}, []int{1, 2})
	cluster.Reset(t)
	for i := 0; i < 4; i++ {
		t.Run("in turns", func(t *testing.T) {
			t.Parallel()
			cluster.Reset(t)
			same(t, []int{write(t), write(t)}, []int{1, 2})
		})
	}
}

func TestAnOptionOrTheSetupFileReplacesADefault(t *testing.T) {
	const name = "offsets.topic.num.partitions"
	for want, options := range map[string][]string{"1": nil, "2": {"--setup=setup.yaml"}, "3": {"--config", name + "=3"}} {
		address := samsa.StartFor(t, options...).BootstrapServers
		output, _ := exec.Command("samsa", "configs", "broker", "1", name, "--bootstrap-server", address).CombinedOutput()
		same(t, strings.TrimSpace(string(output)), want)
	}
}

func TestAnUnknownOptionIsNamed(t *testing.T) {
	cluster, err := samsa.Start("--brokrs", "3")
	same(t, cluster.Close(), nil)
	t.Log(err)
}

func TestFailsForAnUnmetFault(t *testing.T) {
	const fault = `{"match": {"topic": "ordrs"}, "effect": {"disconnect": "after"}}`
	t.Run("own", func(t *testing.T) { samsa.StartFor(t).Post(t, "/faults", fault) })
	cluster := start(t)
	defer cluster.Close()
	t.Run("reset", func(t *testing.T) { cluster.Reset(t); cluster.Post(t, "/faults", fault) })
	t.Run("next", func(t *testing.T) { cluster.Reset(t) })
}

func TestEndsByAKill(t *testing.T) {
	cluster := samsa.StartFor(t, "--brokers", "3")
	cluster.Post(t, "/nodes/1/disk", `{"fault": "slow", "ms": 600000}`)
	cluster.Post(t, "/nodes/2/freeze", "{}")
	syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

func TestTablesTakeTurns(t *testing.T) {
	kafka := samsa.StartFor(t)
	for table := range 3 {
		t.Run(fmt.Sprint("table", table), func(t *testing.T) {
			t.Parallel()
			kafka.Reset(t)
			kafka.Post(t, "/topics/orders/records", `{"records": [{"value": "a book"}]}`)
			for row := range 2 {
				t.Run(fmt.Sprint("row", row), func(t *testing.T) {
					t.Parallel()
					time.Sleep(100 * time.Millisecond)
					same(t, len(kafka.Records(t, "orders")), 1)
				})
			}
		})
	}
}
