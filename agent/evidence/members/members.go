// Package members finds out whether the other members of a VRRP instance are agents that this director reaches without the link of
// the adverts. Relayed adverts then prevent a split brain if that link fails, so the instance need not depend on its carrier.
package members

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const requestTimeout = 3 * time.Second

// retries begin early, because an apply writes the instance to the other members within moments.
var retries = backoff.Doubling{First: 250 * time.Millisecond, Max: time.Minute}

// Record says that a partner runs a virtual router, and has responded over another port than that of its adverts. It is stored,
// because a director may start while that partner is switched off.
type Record struct {
	Partner         string      `json:"partner"`
	Endpoint        string      `json:"endpoint"`
	Interface       string      `json:"interface"`
	Family          spec.Family `json:"family"`
	VirtualRouterID int         `json:"virtual_router_id"`
}

// Ledger keeps the records on disk.
type Ledger interface {
	Entries() ([]Record, error)
	Set(...Record) error
}

// Config is what a Watcher needs. All fields are required.
type Config struct {
	Desired  func() spec.Desired
	Partners func() spec.Partners
	// Own returns this director's part in the elections, and Read that of a partner.
	Own  func(context.Context) (spec.Election, error)
	Read func(ctx context.Context, partner string) (spec.Election, error)
	// Avoids reports whether the route to an address is known to use another physical port than an interface does.
	Avoids func(iface string, to netip.Addr) bool
	// Carrier returns why an interface is down, or nil.
	Carrier func(iface string) error
	Ledger  Ledger
	// Changed is called when ReachedApart may have a new result. It must not block.
	Changed func()
	Log     *slog.Logger
}

// Watcher asks each member once, and while the link is down. It sleeps otherwise.
type Watcher struct {
	Config
	wake    chan struct{}
	records atomic.Pointer[[]Record]
	// losses is by instance. The map is replaced, and never modified.
	losses atomic.Pointer[map[string]loss]
	// judged has the records that this process has confirmed or refuted. It belongs to Run.
	judged map[Record]bool
}

// New returns a Watcher that knows the stored records.
func New(c Config) *Watcher {
	w := &Watcher{Config: c, wake: make(chan struct{}, 1), judged: map[Record]bool{}}
	stored, _ := c.Ledger.Entries() // without them, the members are asked first
	w.records.Store(&stored)
	w.losses.Store(&map[string]loss{})
	return w
}

// Trigger signals that the instances, their links or the partners have changed. It does not block.
func (w *Watcher) Trigger() { goroutine.Wake(w.wake) }

// ReachedApart returns recommended.Facts.ReachedApart. It does not block.
func (w *Watcher) ReachedApart(d spec.Desired) (instances map[string]bool) {
	if len(*w.records.Load()) == 0 {
		return nil
	}

	instances, isSwitched := map[string]bool{}, confirmed(*w.losses.Load())
	for name, needed := range w.needed(d) {
		instances[name] = w.hasAll(needed) && !isSwitched[name]
	}
	return instances
}

func (w *Watcher) hasAll(needed []Record) bool {
	records := *w.records.Load()
	return !slices.ContainsFunc(needed, func(r Record) bool { return !slices.Contains(records, r) })
}

// needed returns a record for each other member of the instances with a link for their adverts.
func (w *Watcher) needed(d spec.Desired) map[string][]Record {
	all, partners := map[string][]Record{}, w.Partners()
	for name, v := range d.VRRPInstances {
		if !recommended.HasAdvertLink(v) {
			continue
		}

		others := membersAmong(partners, d.Ownerships.Get(spec.KindVRRPInstance, name))
		if hasOtherRouters := len(v.UnicastPeers) > len(others); hasOtherRouters {
			continue
		}
		for _, partner := range others {
			all[name] = append(all[name], Record{partner, partners[partner], v.Interface, v.Family(), v.VirtualRouterID})
		}
	}
	return all
}

// membersAmong returns the partners on which an object belongs. If agent.hcl has other names for them than Terraform, any may be one.
func membersAmong(partners spec.Partners, o spec.Ownership) []string {
	all, directors := slices.Sorted(maps.Keys(partners)), strings.Split(o.Directors, ",")
	listed := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !slices.Contains(directors, name) })

	if namesMatch := len(listed) == len(directors)-1; o.Directors != "" && namesMatch {
		return listed
	}
	return all
}

// Run works until the context is done.
func (w *Watcher) Run(ctx context.Context) {
	var pause time.Duration
	for {
		needed, ask := w.needed(w.Desired()), w.askOnce(ctx)
		complete := w.survey(needed, ask)

		var retry <-chan time.Time
		if anyDown := w.compareCarriers(needed, ask); anyDown {
			retry = time.After(carrierInterval)
		} else if !complete {
			pause = retries.After(pause)
			retry = time.After(pause)
		}

		select {
		case <-ctx.Done():
			return
		case <-retry:
		case <-w.wake:
			pause = 0
		}
	}
}

// survey asks the members that have not been judged, and reports whether none is left.
func (w *Watcher) survey(needed map[string][]Record, ask func(partner string) response) (complete bool) {
	before := *w.records.Load()
	complete = true

	var after []Record
	for name, records := range needed {
		for _, r := range records {
			holds := slices.Contains(before, r)
			if !w.judged[r] {
				if resp := ask(r.Partner); resp.runs(name) {
					holds, w.judged[r] = !resp.from.IsValid() || w.Avoids(r.Interface, resp.from), true
				}
			}

			complete = complete && w.judged[r]
			if holds {
				after = append(after, r)
			}
		}
	}

	w.replace(before, after)
	return complete
}

func (w *Watcher) replace(before, after []Record) {
	isNew := func(r Record) bool { return !slices.Contains(before, r) }
	if len(after) == len(before) && !slices.ContainsFunc(after, isNew) {
		return
	}

	for _, r := range before {
		if !slices.Contains(after, r) {
			delete(w.judged, r) // its instance may return
		}
	}
	w.records.Store(&after)
	w.Changed()

	if err := w.Ledger.Set(after...); err != nil {
		w.Log.Warn("cannot store how the other directors are reached, so a restart would forget it", "error", err)
	}
}

// response is the zero value after an error. from is invalid for a Unix socket, which uses no link.
type response struct {
	own, theirs spec.Election
	from        netip.Addr
}

func (r response) runs(instance string) bool {
	_, isRunning := r.own.Instances[instance]
	_, isMember := r.own.Counterpart(instance, r.theirs)
	return isRunning && isMember
}

// askOnce returns a function that asks each partner on its first call for it.
func (w *Watcher) askOnce(ctx context.Context) func(partner string) response {
	responses := map[string]response{}
	return func(partner string) response {
		if _, isAsked := responses[partner]; !isAsked {
			responses[partner] = w.ask(ctx, partner)
		}
		return responses[partner]
	}
}

func (w *Watcher) ask(ctx context.Context, partner string) response {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	var remote atomic.Pointer[net.TCPAddr]
	trace := &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		address, _ := info.Conn.RemoteAddr().(*net.TCPAddr)
		remote.Store(address)
	}}

	own, errOwn := w.Own(ctx)
	theirs, err := w.Read(httptrace.WithClientTrace(ctx, trace), partner)
	if errOwn != nil || err != nil {
		return response{}
	}
	return response{own, theirs, remote.Load().AddrPort().Addr().Unmap()}
}
