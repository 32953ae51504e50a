// Requests on plain sockets. A client that sends the same bytes again and again needs little CPU, and
// can behave as no library would.
package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"hash/crc32"
	"io"
	"net"
	"runtime"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A wire is a connection that closes when its context ends. A goroutine that uses it then ends, too.
// It reads only versions without tagged fields.
type wire struct {
	ctx    context.Context
	socket net.Conn
	close  func()
}

func dial(ctx context.Context, address string) wire {
	socket := must(net.Dial("tcp", address))
	forget := context.AfterFunc(ctx, func() { socket.Close() })
	return wire{ctx, socket, func() { forget(); socket.Close() }}
}

func (w wire) check(_ int, err error) {
	if w.ctx.Err() != nil {
		runtime.Goexit()
	}
	check(err)
}

func (w wire) send(frame []byte) { w.check(w.socket.Write(frame)) }

func (w wire) receive(response kmsg.Response) {
	var sizeAndID [8]byte
	w.check(io.ReadFull(w.socket, sizeAndID[:]))
	body := make([]byte, binary.BigEndian.Uint32(sizeAndID[:])-4)
	w.check(io.ReadFull(w.socket, body))
	check(response.ReadFrom(body))
}

func (w wire) ask(request kmsg.Request) kmsg.Response {
	response := request.ResponseKind()
	w.send(frameOf(request))
	w.receive(response)
	return response
}

// acknowledged reads the response to a Produce request, and fails if a partition has an error.
func (w wire) acknowledged() {
	response := kmsg.ProduceResponse{Version: produceVersion}
	w.receive(&response)
	for _, partition := range response.Topics[0].Partitions {
		check(kerr.ErrorForCode(partition.ErrorCode))
	}
}

// clientID is new for each process, so that a quota applies to no later client.
var clientID = "load-" + time.Now().Format("150405.000000")

func frameOf(request kmsg.Request) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, request, 0)
}

const (
	produceVersion = 7
	acksAll        = -1
	plainCodec     = 0
	gzipCodec      = 1
)

// produceFrame has the same batch for each of the first partitions of a topic.
func produceFrame(name string, partitions int, acks int16, batch []byte) []byte {
	all := make([]kmsg.ProduceRequestTopicPartition, partitions)
	for p := range all {
		all[p] = kmsg.ProduceRequestTopicPartition{Partition: int32(p), Records: batch}
	}
	return frameOf(&kmsg.ProduceRequest{Version: produceVersion, Acks: acks, TimeoutMillis: 120_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: name, Partitions: all}}})
}

func batchOf(codec int16, contents ...[]byte) []byte {
	var encoded []byte
	for i, content := range contents {
		record := kmsg.Record{OffsetDelta: int32(i), Value: content}
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		encoded = record.AppendTo(encoded)
	}
	if codec == gzipCodec {
		var packed bytes.Buffer
		packer := gzip.NewWriter(&packed)
		must(packer.Write(encoded))
		check(packer.Close())
		encoded = packed.Bytes()
	}
	now, count := time.Now().UnixMilli(), int32(len(contents))
	batch := (&kmsg.RecordBatch{
		Magic: 2, Attributes: codec, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1,
		FirstSequence: -1, LastOffsetDelta: count - 1, NumRecords: count, Records: encoded,
	}).AppendTo(nil)
	const lengthAt, crcAt = 8, 17
	binary.BigEndian.PutUint32(batch[lengthAt:], uint32(len(batch[lengthAt+4:])))
	binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}
