package client

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxSilence is the idle timeout of a stream. A director sends keepalives four times as often.
	maxSilence = time.Minute
	// maxEvent bounds an event in bytes: it may have a thousand addresses.
	maxEvent = 1 << 20
)

var errSilence = errors.New("it has sent nothing for " + maxSilence.String())

// Events returns the events of the director after a revision; spec.Status has the last one. The sequence stops when ctx is
// canceled, when the caller stops iterating, or when the director closes the stream: at its shutdown, and after an event of
// type spec.EventDropped.
//
// An error is the last element. It has status 410 if events after the revision are gone, and is an UnreachableError if the
// connection broke. To resume, call Events with the revision of the last event.
func (c *Client) Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error] {
	return func(yield func(spec.Event, error) bool) {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		silence := time.AfterFunc(maxSilence, func() { cancel(errSilence) })
		defer silence.Stop()

		alive := func() { silence.Reset(maxSilence) }
		yieldEvent := func(e spec.Event) bool { return yield(e, nil) }
		if err := c.readEvents(ctx, since, alive, yieldEvent); err != nil {
			yield(spec.Event{}, err)
		}
	}
}

// readEvents calls yield for each event until it returns false. It calls alive whenever anything arrives.
func (c *Client) readEvents(ctx context.Context, since uint64, alive func(), yield func(spec.Event) bool) error {
	const op = "follow the events"
	target := c.base.JoinPath("v1", "events")
	target.RawQuery = url.Values{"since": {strconv.FormatUint(since, 10)}}.Encode()
	body, err := c.openStream(ctx, op, target, "text/event-stream")
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }() // the rest is not needed

	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEvent)
	for lines.Scan() {
		alive()

		// The stream's other fields only repeat what is in the data.
		data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: "))
		if !ok {
			continue
		}

		var e spec.Event
		if err := spec.DecodeAnswer(bytes.NewReader(data), &e); err != nil {
			return c.unexpectedResponse(op, http.StatusOK, err)
		}
		if !yield(e) {
			return nil
		}
	}
	if err := lines.Err(); err != nil {
		return c.unreachable(op, cause(ctx, err))
	}
	return nil
}

// openStream returns the body of a response that has no end. It has no timeout and no retries.
func (c *Client) openStream(ctx context.Context, op string, target *url.URL, media string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return nil, c.unreachable(op, err)
	}
	request.Header.Set("Accept", media+", application/problem+json")
	c.setIdentityHeaders(request.Header)

	resp, err := c.http.HTTPClient.Do(request)
	if err != nil {
		return nil, c.unreachable(op, cause(ctx, err))
	}

	got := resp.Header.Get("Content-Type")
	if resp.StatusCode == http.StatusOK && strings.HasPrefix(got, media) {
		return resp.Body, nil
	}
	defer func() { _ = resp.Body.Close() }() // the rest is not needed

	if resp.StatusCode == http.StatusOK {
		return nil, c.unexpectedResponse(op, resp.StatusCode, errors.New("it is "+got+", not "+media))
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxEvent))
	if err != nil {
		return nil, c.unreachable(op, cause(ctx, err))
	}
	return nil, c.responseError(op, resp, text)
}

// cause returns the cause of a canceled context, and otherwise err.
func cause(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
