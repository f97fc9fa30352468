package connsync

import (
	"bytes"
	"context"
	"net"
	"slices"
	"testing"
)

func TestBatchesMergeEveryQueuedRecordInOrder(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	receiver, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	file, err := receiver.File()
	must(err)
	defer func() { _, _ = receiver.Close(), file.Close() }()

	const count, perMessage = 100, 40
	var want []byte
	for n := range count {
		want = append(want, open(n)...)
		_, err := receiver.WriteTo(kernelMessages([]record{open(n)}, testSyncID)[0], receiver.LocalAddr())
		must(err)
	}

	// The receiver then waits on an empty socket, and has to notice the end.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got []record
	messages := 0
	merged := merger{syncID: testSyncID, limit: messageHeader + perMessage*len(open(0)), emit: func(message []byte) {
		got = slices.AppendSeq(got, kernelRecords(slices.Clone(message), testSyncID))
		if messages++; len(got) == count {
			cancel()
		}
	}}
	must(receiveBatches(ctx, int(file.Fd()), merged.limit, merged.add, merged.flush))

	if !bytes.Equal(slices.Concat(got...), want) || messages > count/perMessage+2 {
		t.Errorf("%d of %d records have arrived in %d messages", len(got), count, messages)
	}
}
