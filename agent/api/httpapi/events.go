package httpapi

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"reflect"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Events has the latest events of the director.
type Events interface {
	// Read returns the first events after a revision, in order and without a gap. If there are none yet, more is closed
	// with the next event. ok is false if events after the revision are gone, or if the revision is not one of this
	// director.
	Read(after uint64) (events []spec.Event, more <-chan struct{}, ok bool)
	// Status returns which revisions Read knows.
	Status() spec.EventsStatus
}

const (
	// heartbeat is the keepalive interval of an idle stream. Proxies and firewalls drop idle connections after about a minute.
	heartbeat = 15 * time.Second
	// sendTimeout bounds one write to a reader.
	sendTimeout = 10 * time.Second
	// reconnectAfter is how long browsers wait before they reconnect, in milliseconds.
	reconnectAfter = 1000
)

type eventsInput struct {
	Since       string `query:"since" example:"17" doc:"revision of the last event read: later events are sent first; if omitted, the stream starts with the next event"`
	LastEventID string `header:"Last-Event-ID" doc:"like since, as browsers send it when they reconnect; takes precedence over since"`
}

// registerEvents adds the route of the event stream.
func registerEvents(h huma.API, a *api, events Events) {
	huma.Register(h, huma.Operation{
		OperationID: "events", Method: http.MethodGet, Path: "/v1/events", Tags: []string{"director"},
		Summary: "Stream events as server-sent events",
		Description: "Each message has the event's revision as id, its type as event, and its JSON as data. An idle stream gets a " +
			"comment line every " + heartbeat.String() + ". A client that reads too slowly receives an event of type dropped, without an id, and the stream closes. To " +
			"resume, send the last id as since or Last-Event-ID. Status 410 means that the events after that id are no " +
			"longer available: read the snapshot, and resume from its Event-Revision.",
		Responses: map[string]*huma.Response{
			"200": {
				Description: "OK",
				Content: map[string]*huma.MediaType{eventStream: {Schema: &huma.Schema{
					Type: huma.TypeString, Description: "server-sent events whose data is an Event",
					Extensions: map[string]any{"x-data": h.OpenAPI().Components.Schemas.Schema(
						reflect.TypeFor[spec.Event](), true, "events")},
				}}},
			},
			"410": {Description: "the events after that revision are no longer available"},
			"503": {Description: "too many requests are waiting: retry after Retry-After"},
		},
	}, func(ctx context.Context, in *eventsInput) (*huma.StreamResponse, error) {
		after, err := startRevision(in, events)
		if err != nil {
			return nil, err
		}

		leave, err := a.waiters.enter(ctx)
		if err != nil {
			return nil, err
		}

		return &huma.StreamResponse{Body: func(c huma.Context) {
			defer leave()
			r, w := humago.Unwrap(c)
			newStream(w, after).run(r, events)
		}}, nil
	})
}

// startRevision returns the revision after which a stream begins.
func startRevision(in *eventsInput, events Events) (uint64, error) {
	revision, name := in.LastEventID, "Last-Event-ID"
	if revision == "" {
		revision, name = in.Since, "since"
	}
	if revision == "" {
		return events.Status().Revision, nil
	}

	after, err := strconv.ParseUint(revision, 10, 64)
	if err != nil {
		return 0, newProblem(http.StatusBadRequest, name+" is not a revision: send the numeric id of the last event that was read", nil)
	}
	if _, _, ok := events.Read(after); !ok {
		return 0, revisionGone(after, events.Status())
	}
	return after, nil
}

func revisionGone(after uint64, s spec.EventsStatus) *problem.Error {
	if after > s.Revision {
		return newProblem(http.StatusGone,
			fmt.Sprintf("revision %d is unknown to this director, whose last event is %d: read the snapshot, and resume from its "+
				"Event-Revision", after, s.Revision), nil)
	}
	return newProblem(http.StatusGone,
		fmt.Sprintf("events after revision %d are no longer available, only those after %d: read the snapshot, and resume from its "+
			"Event-Revision", after, s.Compacted), nil)
}

const eventStream = "text/event-stream"

// stream is the connection of one reader.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	after   uint64
	text    bytes.Buffer
}

func newStream(w http.ResponseWriter, after uint64) *stream {
	return &stream{w: w, control: http.NewResponseController(w), after: after}
}

// run sends events until the reader disconnects, is too slow, or the server shuts down.
func (s *stream) run(r *http.Request, events Events) {
	ctx, done := httpserver.UntilShutdown(r.Context())
	defer done()

	setStreamHeaders(s.w, eventStream)
	if r.Method == http.MethodHead {
		return
	}

	fmt.Fprintf(&s.text, ": events after %d\nretry: %d\n\n", s.after, reconnectAfter)
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()

	for {
		if s.flush() != nil {
			return
		}

		batch, more, ok := events.Read(s.after)
		switch {
		case !ok:
			s.sendDropped()
			return
		case len(batch) > 0:
			if ctx.Err() != nil {
				return
			}
			for _, e := range batch {
				s.add(e)
			}
			beat.Reset(heartbeat)
			continue
		}

		select {
		case <-ctx.Done():
			return
		case <-more:
		case <-beat.C:
			s.text.WriteString(":\n\n")
		}
	}
}

// add adds an event to the text that flush sends.
func (s *stream) add(e spec.Event) {
	data, err := spec.Encode(e)
	if err != nil {
		panic(fmt.Sprintf("event %d does not encode: %v", e.Revision, err)) // an event has only encodable fields
	}

	if e.Revision != 0 {
		fmt.Fprintf(&s.text, "id: %d\n", e.Revision)
		s.after = e.Revision
	}
	fmt.Fprintf(&s.text, "event: %s\ndata: %s\n\n", e.Type, data)
}

// sendDropped notifies a reader that it was too slow.
func (s *stream) sendDropped() {
	s.add(spec.Event{Type: spec.EventDropped, Time: time.Now().Round(0),
		Reason: fmt.Sprintf("events after %d were discarded before they could be sent: the client reads too slowly", s.after)})
	_ = s.flush() // the stream closes whether or not this arrives
}

// flush sends the text to the reader.
func (s *stream) flush() error {
	if s.text.Len() == 0 {
		return nil
	}

	defer s.text.Reset()
	return sendNow(s.w, s.control, s.text.Bytes())
}

func setStreamHeaders(w http.ResponseWriter, media string) {
	w.Header().Set("Content-Type", media)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx buffers the stream
}

// sendNow writes a part of a stream within sendTimeout.
func sendNow(w http.ResponseWriter, control *http.ResponseController, part []byte) error {
	_ = control.SetWriteDeadline(time.Now().Add(sendTimeout)) // fails for a writer without deadlines, as in tests
	if _, err := w.Write(part); err != nil {
		return err
	}

	err := control.Flush()
	_ = control.SetWriteDeadline(time.Time{}) // HTTP/2 resets a stream at its deadline, even while idle
	return err
}
