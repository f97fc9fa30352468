package cluster

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster/clustertest"
)

func TestUnreachableDirectorIsQueriedOnce(t *testing.T) {
	t.Parallel()
	agent := clustertest.Start(t, "d1", func() { panic(http.ErrAbortHandler) })
	d := NewDirector(agent.Client)
	for range 3 {
		if _, err := d.Snapshot(t.Context()); !client.IsUnreachable(err) {
			t.Errorf("error is %v", err)
		}
	}
	if n := agent.Requests.Load(); n != 3 { // one call and its two retries
		t.Errorf("%d requests, want 3", n)
	}
}

func TestCanceledSnapshotIsReadAgain(t *testing.T) {
	t.Parallel()
	d := NewDirector(clustertest.Start(t, "d1", nil).Client)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.Snapshot(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("error is %v", err)
	}
	if _, err := d.Snapshot(t.Context()); err != nil {
		t.Errorf("error is %v", err)
	}
}

func TestDirectorsAreQueriedConcurrently(t *testing.T) {
	t.Parallel()
	// Each director responds only after both have received a request.
	var both sync.WaitGroup
	both.Add(2)
	var directors []*Director
	for _, name := range []string{"d1", "d2"} {
		directors = append(directors, NewDirector(clustertest.Start(t, name, func() { both.Done(); both.Wait() }).Client))
	}
	got := InParallel(t.Context(), directors, func(ctx context.Context, d *Director) (*spec.Snapshot, error) {
		return d.Snapshot(ctx)
	})
	if len(got.Values()) != 2 {
		t.Errorf("errors: %v", got.Errs())
	}
}

func TestOldSnapshotIsReadAgainAfterAWrite(t *testing.T) {
	t.Parallel()
	agent := clustertest.Start(t, "d1", nil)
	d, ctx := NewDirector(agent.Client), t.Context()
	read := func() *spec.Snapshot {
		t.Helper()
		s, err := d.FreshSnapshot(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	age := func() { d.readAt = time.Now().Add(-2 * maxSnapshotAge) }

	first := read()
	age()
	if again := read(); again != first || agent.Requests.Load() != 1 {
		t.Error("it was read again before anything was written")
	}

	script := spec.DefaultCheckScript()
	if _, err := d.Client.CheckScripts().Put(ctx, "gateway", script, client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	d.RecordWrite(ObjectID{spec.KindCheckScript, "gateway"}, script)
	d.readAt = time.Now()
	if again := read(); again != first {
		t.Error("it was read again though it is not old")
	}
	age()
	second := read()
	if _, exists := second.CheckScripts["gateway"]; !exists {
		t.Error("it does not have what was written")
	}
	age()
	if again := read(); again != second || d.readAt.Before(time.Now().Add(-maxSnapshotAge)) {
		t.Errorf("an unmodified snapshot was replaced or not renewed; ETag %s", d.etag)
	}
}
