package vrrp

import (
	"log/slog"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestLogQueue_ReportsEventsLostToAFullQueue(t *testing.T) {
	t.Parallel()
	var got []spec.Event
	e := NewEngine(testConfig())
	e.Publish = func(events ...spec.Event) { got = append(got, events...) }
	queue, log := make(chan logEntry, 1), slog.New(slog.DiscardHandler)
	ns := newLogQueue(queue)
	ns.log(logEntry{log: log, events: []spec.Event{{Name: "told"}}})
	ns.log(logEntry{log: log, events: []spec.Event{{}, {}}})
	ns.log(logEntry{log: log}) // a line without events does not count
	close(queue)
	e.writeLog(queue, &eventLoop{logQueue: ns})
	want := []spec.Event{
		{Name: "told"},
		{
			Type:   spec.EventLost,
			Kind:   spec.KindVRRPInstance,
			Reason: "2 VRRP events arrived faster than they could be reported",
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("published (-want +got):\n%s", diff)
	}
}
