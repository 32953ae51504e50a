package orders

import (
	"os"
	"reflect"
	"runtime"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain" // for the manual's test, which is appended to this file
)

func same[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func TestRecordsKeepTheirBytes(t *testing.T) {
	samsa := StartSamsa(t, "--brokers", "1", "--setup", "setup.yaml")
	body, _ := os.ReadFile("records.json")
	samsa.Post("/topics/mixed", string(body))
	all := samsa.Records("mixed")
	text, binary, tombstone := all[0], all[1], all[2]
	same(t, string(text.Key), "ü\"\n\x01")
	same(t, text.Timestamp.UnixMilli(), 1700000000123)
	same(t, text.Headers, map[string][][]byte{"twice": {{'a'}, {'b'}}, "none": {nil}})
	same(t, [][]byte{binary.Key, binary.Value, binary.Headers["raw"][0]}, [][]byte{{255}, {254, 255}, {255}})
	same(t, [][]byte{tombstone.Key, tombstone.Value}, [][]byte{{}, nil})
	same(t, []int64{int64(tombstone.Partition), tombstone.Offset}, []int64{1, 2})

	var order struct{ ID, Total int64 }
	same(t, text.Decode(&order), nil)
	same(t, samsa.UntilRecords("typed", 1)[0].Decode(&order), nil)
	same(t, []int64{order.ID, order.Total}, []int64{9007199254740993, 7})
	same(t, samsa.SchemaRegistryURL[:7], "http://")
}

func TestRecordsStayWithoutAReset(t *testing.T) {
	for before := range 2 {
		t.Run("", func(t *testing.T) {
			samsa := SamsaWithoutReset(t)
			samsa.Post("/topics/a/records", `{"records": [{"value": "a"}]}`)
			same(t, len(samsa.Records("a")), before+1)
		})
		runtime.GC() // It would close a pipe that nobody holds.
	}
}

func TestAClientShowsItsCertificate(t *testing.T) {
	options := []string{"--security", "SSL", "--acls", "--topic", "orders"}
	if os.Getenv("SAMSA_CONTROL") != "" {
		options = nil
	}
	samsa := StartSamsa(t, options...)
	client, _ := kgo.NewClient(kgo.SeedBrokers(samsa.Brokers...), kgo.DialTLSConfig(samsa.Access("admin").TLS))
	defer client.Close()
	same(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(), nil)
}

func TestCrash(t *testing.T) {
	StartSamsa(t).Post("/nodes/2/freeze", "{}")
	SamsaWithoutReset(t).Post("/nodes/1/disk", `{"fault": "slow", "ms": 600000}`)
	syscall.Kill(os.Getpid(), syscall.SIGKILL)
}
