package snapshot

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestPollingReusesASnapshotBySizeUntilSomethingIsKnownToChange(t *testing.T) {
	for servers, reuse := range map[int]time.Duration{1: minReuse, 1000: 3 * time.Second, 20000: maxRecent} {
		synctest.Test(t, func(t *testing.T) {
			d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{"web": {}}, RealServers: spec.Servers[spec.RealServer]{}}
			for port := range servers {
				d.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: netip.AddrPortFrom(spectest.VIP(1), uint16(port))}, spec.RealServer{})
			}
			var builds int
			var events spec.EventsStatus
			c := completed(&Cache{
				Status:  func(context.Context) spec.Status { builds++; return spec.Status{} },
				Desired: func() spec.Desired { return d },
			})
			c.Events = func() spec.EventsStatus { return events }
			first := c.Recent(t.Context())
			for i, step := range []struct {
				do     func()
				builds bool
			}{
				{func() { time.Sleep(reuse) }, false}, {func() { time.Sleep(time.Nanosecond) }, true}, {func() { events.Revision++ }, true},
				{c.Invalidate, true}, {func() { c.New(t.Context()) }, true}, {func() {}, false},
			} {
				before := builds
				step.do()
				if got := c.Recent(t.Context()); builds > before != step.builds || got.Body != first.Body {
					t.Errorf("%d servers, step %d: %d builds, the same body: %t", servers, i, builds-before, got.Body == first.Body)
				}
			}
			if d.Revision++; c.Recent(t.Context()).ETag() == first.ETag() {
				t.Error("a commit does not show")
			}
		})
	}
}

func TestEachChangeOfTheStatusChangesTheETag(t *testing.T) {
	d := spectest.State()
	server := spectest.Snapshot(d).VirtualServers["web"].RealServers
	address := slices.Sorted(maps.Keys(server))[0]
	var status spec.Status
	c := completed(&Cache{Status: func(context.Context) spec.Status { return status }, Desired: func() spec.Desired { return d }})
	for name, service := range map[string]spec.VirtualServerStatus{
		"nothing":        {},
		"healthy server": {RealServers: map[string]spec.RealServerStatus{address: {RealServerState: spec.RealServerState{Healthy: true}}}},
		"reason":         {RealServers: map[string]spec.RealServerStatus{address: {RealServerState: spec.RealServerState{Reason: "refused"}}}},
		"warning":        {WarningFields: spec.Warnings{{Code: spec.WarningForwardingLoop, Message: "loops"}}.Fields()},
	} {
		for _, version := range []string{"1", "2", "1"} { // the next service differs from the last only in itself
			status = spec.Status{Version: version, VirtualServers: map[string]spec.VirtualServerStatus{"web": service}}
			time.Sleep(time.Millisecond)
			e := c.New(t.Context())
			want := spec.NewSnapshot(d, status)
			if want.Unmanaged = e.Body.Unmanaged; e.ETag() != spec.ETag(want) {
				t.Errorf("%s, version %s: the ETag is not that of the status", name, version)
			}
		}
	}
}

func TestRebuildingDoesNotModifyAnEarlierSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := spectest.State()
		address := d.ServersOf("web")[0].Address.String()
		var status spec.Status
		c := completed(&Cache{Status: func(context.Context) spec.Status { return status }, Desired: func() spec.Desired { return d }})
		first := c.New(t.Context())
		status.VirtualServers = map[string]spec.VirtualServerStatus{"web": {
			RealServers: map[string]spec.RealServerStatus{address: {RealServerState: spec.RealServerState{Healthy: true}}},
		}}
		if next := c.New(t.Context()); !next.Body.VirtualServers["web"].RealServers[address].Status.Healthy {
			t.Error("the new snapshot has the previous state")
		}
		if spec.ETag(*first.Body) != first.ETag() {
			t.Error("the earlier snapshot was modified")
		}
	})
}

func TestReadingTheStatusRenewsTheSnapshot(t *testing.T) {
	for name, test := range map[string]struct {
		during func(*Cache, context.CancelFunc)
		want   string
	}{
		"undisturbed":    {func(*Cache, context.CancelFunc) {}, "2"},
		"canceled":       {func(_ *Cache, cancel context.CancelFunc) { cancel() }, "3"},
		"changed":        {func(c *Cache, _ context.CancelFunc) { c.Invalidate() }, "3"},
		"newer snapshot": {func(c *Cache, _ context.CancelFunc) { c.New(t.Context()) }, "3"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			c, reads := completed(&Cache{Desired: func() spec.Desired { return spec.Desired{} }}), 0
			c.Status = func(context.Context) spec.Status {
				reads++
				status := spec.Status{Version: strconv.Itoa(reads)}
				if reads == 2 {
					test.during(c, cancel)
				}
				return status
			}
			c.New(ctx)
			time.Sleep(time.Minute)
			if status, got := c.ReadStatus(ctx), c.Current(ctx, time.Now()); status.Version != "2" || got.Body.Version != test.want {
				t.Errorf("%s: the status is from read %s and the snapshot from read %s, want 2 and %s", name, status.Version, got.Body.Version, test.want)
			}
		})
	}
}

func TestStatusDoesNotWaitForASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalls := make(chan time.Duration, 1)
		stalls <- time.Minute
		close(stalls)
		c := completed(&Cache{
			Status:  func(context.Context) spec.Status { time.Sleep(<-stalls); return spec.Status{} },
			Desired: func() spec.Desired { return spec.Desired{} },
		})
		go c.New(t.Context())
		synctest.Wait()
		began := time.Now()
		if c.ReadStatus(t.Context()); time.Since(began) > 0 {
			t.Errorf("the status took %s", time.Since(began))
		}
		time.Sleep(time.Minute)
	})
}

// completed gives a cache the rest of a director without events, partners or recent writes.
func completed(c *Cache) *Cache {
	c.Events = func() spec.EventsStatus { return spec.EventsStatus{} }
	c.Partners = func() spec.Partners { return nil }
	c.JustWritten = func() []spec.Subject { return nil }
	return c
}
