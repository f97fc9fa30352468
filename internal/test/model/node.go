package model

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// node is a director with what the test has done to it.
type node struct {
	Director
	name     string
	down     atomic.Bool
	isolated bool // from the real servers
	// booted is the end of the last reboot in Unix nanoseconds, or 0.
	booted atomic.Int64
}

func (d *node) boot(ctx context.Context) error {
	defer d.down.Store(false)

	err := d.Boot(ctx)
	d.booted.Store(time.Now().UnixNano())
	return err
}

// wasDownWithin reports whether the director is down, or has booted no longer ago than this.
func (d *node) wasDownWithin(last time.Duration) bool {
	return d.down.Load() || time.Since(time.Unix(0, d.booted.Load())) <= last
}

func (d *node) shutDown() error {
	d.down.Store(true)
	return d.ShutDown()
}

// serves reports whether the director is running and can reach the real servers.
func (d *node) serves() bool { return !d.down.Load() && !d.isolated }

func get[T spec.Serving | spec.Status | spec.Snapshot | object](ctx context.Context, d *node, path string) (s T, err error) {
	status, body, err := d.Call(ctx, Admin, http.MethodGet, path, "", nil)
	if err != nil || status != http.StatusOK {
		return s, errors.Join(err, fmt.Errorf("%s of %s: status %d: %s", path, d.name, status, body))
	}
	err = json.Unmarshal([]byte(body), &s)
	return s, err
}

func (d *node) snapshot(ctx context.Context) (spec.Snapshot, error) {
	return get[spec.Snapshot](ctx, d, "/v1/snapshot")
}

// revisions returns a sum that grows with every write to a running director.
func (r *runner) revisions(ctx context.Context) (sum uint64, err error) {
	for _, d := range r.directors {
		if !d.down.Load() {
			snapshot, failure := d.snapshot(ctx)
			sum, err = sum+snapshot.Revision, errors.Join(err, failure)
		}
	}
	return sum, err
}

// holders returns the names of the directors that have a VIP on an interface.
func (r *runner) holders(vip netip.Addr) (names []string, err error) {
	for _, d := range r.directors {
		holds, failure := d.Holds(vip)
		if err = errors.Join(err, failure); holds {
			names = append(names, d.name)
		}
	}
	return names, err
}

// isolateFromServers cuts all directors but one off from the servers. Without one, it reconnects them.
func (r *runner) isolateFromServers(ctx context.Context, except *node) error {
	var names []string
	for _, d := range r.directors {
		if d.isolated = except != nil && d != except; d.isolated {
			names = append(names, d.name)
		}
	}
	return r.site.IsolateFromServers(ctx, names...)
}
