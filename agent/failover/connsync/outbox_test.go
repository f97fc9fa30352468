package connsync

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// nextMessages decodes the next batch of a stream.
func nextMessages(t *testing.T, s *Stream) (all []string) {
	t.Helper()
	frames := bufio.NewReaderSize(bytes.NewReader(s.Next(t.Context())), maxBatch)
	for {
		if _, err := frames.Peek(1); err != nil {
			return all
		}

		message, err := readFrame(frames)
		if err != nil {
			t.Fatalf("the batch ends within a frame, after %q: %v", all, err)
		}
		all = append(all, string(message))
	}
}

func expectMessages(t *testing.T, s *Stream, want ...string) {
	t.Helper()
	if got := nextMessages(t, s); !slices.Equal(got, want) {
		t.Fatalf("the batch is %q, want %q", got, want)
	}
}

func TestStreamHasTheMessagesSinceItsStartAcrossTheEndOfTheRing(t *testing.T) {
	// The sizes have no common divisor, so the end of the ring splits the frames at every byte.
	o := newOutbox(23)
	o.add([]byte("earlier"))
	s := o.newStream()

	for i := range byte(23) {
		first, second := string([]byte{'a', i, 'z'}), string([]byte{'b', i, i, 'z'})
		o.add([]byte(first))
		o.add([]byte(second))
		expectMessages(t, s, first, second)
	}
}

func TestOvertakenReaderGetsAnEmptyFrameAndSlowsNobody(t *testing.T) {
	o := newOutbox(12)
	slow, fast := o.newStream(), o.newStream()
	add := func(messages ...string) {
		for _, m := range messages {
			o.add([]byte(m))
			expectMessages(t, fast, m)
		}
	}

	add("just", "fits")
	expectMessages(t, slow, "just", "fits")

	add("byte", "extra")
	expectMessages(t, slow, "")

	add("next")
	expectMessages(t, slow, "next")
}

func TestOutboxNeedsNoMoreMemoryForAFloodOrAStalledReader(t *testing.T) {
	o := newOutbox(outboxSize)
	stalled := o.newStream()
	message := make([]byte, 8000)

	flood := func() {
		for range 2 * outboxSize / len(message) {
			o.add(message)
		}
	}
	if allocations := testing.AllocsPerRun(1, flood); allocations > 0 {
		t.Errorf("a flood took %.0f allocations", allocations)
	}
	expectMessages(t, stalled, "")

	// A backlog arrives in bounded batches, of which the largest message fills one.
	o.add(make([]byte, math.MaxUint16))
	for range 10 {
		o.add(message)
	}
	for _, want := range []int{1, 8, 2} {
		if got := len(nextMessages(t, stalled)); got != want {
			t.Errorf("a batch has %d messages, want %d", got, want)
		}
	}
}

func TestStreamEndsAfterItsLastMessages(t *testing.T) {
	for name, end := range map[string]func(*outbox, context.CancelFunc){
		"the session ends": func(o *outbox, _ context.CancelFunc) { o.close() },
		"the server stops": func(_ *outbox, cancel context.CancelFunc) { cancel() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				o := newOutbox(64)
				waiting, late := o.newStream(), o.newStream()

				readAll := func(s *Stream) (all string) {
					for batch := s.Next(ctx); batch != nil; batch = s.Next(ctx) {
						all += string(batch)
					}
					return all
				}
				result := make(chan string)
				go func() { result <- readAll(waiting) }()

				synctest.Wait()
				o.add([]byte("last"))
				synctest.Wait()
				end(o, cancel)

				const want = "\x00\x04last"
				if first, second := <-result, readAll(late); first != want || second != want {
					t.Errorf("the waiting reader got %q and the late one %q, want %q", first, second, want)
				}
			})
		})
	}
}

func TestTruncatedFrameIsNoMessage(t *testing.T) {
	for _, stream := range []string{"", "\x00", "\x00\x04cut"} {
		if message, err := readFrame(bufio.NewReader(bytes.NewBufferString(stream))); !errors.Is(err, io.EOF) {
			t.Errorf("%q has the message %q and the error %v", stream, message, err)
		}
	}
}

func TestOutboxGrowsOnlyWithItsTraffic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := newOutbox(outboxSize)
		hello := make([]byte, 40)
		for range 2 * time.Hour / helloInterval {
			o.add(hello)
			time.Sleep(helloInterval)
		}
		if len(o.ring) > 16<<10 {
			t.Errorf("hellos alone take %d bytes", len(o.ring))
		}

		// A burst that fits the limit loses nothing, although the ring grows under its reader.
		stream, want := o.newStream(), []byte{}
		for n := 0; len(want) < outboxSize-maxMessage; n++ {
			message := bytes.Repeat([]byte{byte(n)}, 1+n%(maxMessage-frameHeader))
			o.add(message)
			want = append(binary.BigEndian.AppendUint16(want, uint16(len(message))), message...)
		}
		o.close()

		var got []byte
		for batch := stream.Next(t.Context()); batch != nil; batch = stream.Next(t.Context()) {
			got = append(got, batch...)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("read %d bytes that differ from the %d that were added", len(got), len(want))
		}
	})
}
