// Package sim is the model's site in one process: real agents and the real provider on simulated hosts, with the clock
// of testing/synctest. Its test binary is the command behind make sim.
package sim

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/membgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

// lanDelay is the time that a datagram takes.
const lanDelay = 200 * time.Microsecond

// world implements model.Site.
type world struct {
	seed      uint64
	layout    edit.Layout
	dir       string
	log       io.Writer
	directors []*director
	servers   map[netip.Addr]*server
	databases *databases
	admin     *terraform
	changes   chan struct{}

	streams simnet.Network
	adverts *vrrp.MemoryNetwork
	syncs   memsync.Network
	bgp     membgp.Network
	arp     arpCache
	// forwarding makes the handling of each client packet atomic.
	forwarding sync.Mutex
}

var _ model.MoveSite = (*world)(nil)

// Run runs a job in a new world, and has to be called in a synctest bubble. The seed selects latencies, the phases of
// periodic jobs and Terraform's order. The directors' disks are in dir, and log must be safe for concurrent use.
func Run(ctx context.Context, seed uint64, job model.Job, dir string, log io.Writer) (report model.Report, err error) {
	err = inWorld(ctx, seed, job.Sequence.Layout, dir, log, func(ctx context.Context, w *world) (err error) {
		report, err = job.Run(ctx, w, io.Discard, log)
		return err
	})
	return report, err
}

// inWorld is withWorld in a synctest bubble.
func inWorld(ctx context.Context, seed uint64, layout edit.Layout, dir string, log io.Writer, run func(context.Context, *world) error) error {
	defer time.Sleep(time.Hour) // lets every remaining timer fire
	return withWorld(ctx, seed, layout, dir, log, run)
}

// withWorld calls run with a new world, whose directors have booted and are empty.
func withWorld(ctx context.Context, seed uint64, layout edit.Layout, dir string, log io.Writer, run func(context.Context, *world) error) (err error) {
	w := &world{seed: seed, layout: layout, log: log, changes: make(chan struct{}, 1), adverts: vrrp.NewMemoryNetwork()}
	if w.dir, err = os.MkdirTemp(dir, "lvs-sim-"); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer func() { err = errors.Join(err, w.close(stop)) }()

	housekeeping.SetEpoch(time.Now().Add(-w.jitter([]byte("epoch"), time.Hour)))
	for i, name := range w.layout.Topology.Directors() {
		w.directors = append(w.directors, &director{world: w, name: name, number: byte(11 + i)})
	}
	w.databases = newDatabases(w.directors)
	w.connect()
	w.addRouters()
	w.admin = w.newTerraform(model.Admin, nil)
	err = errors.Join(w.addServers(ctx), w.writeTokens())
	for _, d := range w.directors {
		err = errors.Join(err, d.Boot(ctx))
	}
	if err != nil {
		return err
	}
	return run(ctx, w)
}

func (w *world) close(stop func()) (err error) {
	for _, d := range w.directors {
		err = errors.Join(err, d.Crash())
	}
	stop()
	for _, d := range w.directors {
		d.exited.Wait()
	}
	w.bgp.Close()
	w.streams.Close()
	return errors.Join(err, os.RemoveAll(w.dir))
}

func (w *world) Directors() (all []model.Director) {
	for _, d := range w.directors {
		all = append(all, d)
	}
	return all
}

func (w *world) Changes() <-chan struct{} { return w.changes }
func (*world) Slack() time.Duration       { return 0 }

func (w *world) IsolateFromServers(_ context.Context, directors ...string) error {
	for _, d := range w.directors {
		d.isolated.Store(slices.Contains(directors, d.name))
	}
	return nil
}

// changed makes the client connect now.
func (w *world) changed() {
	select {
	case w.changes <- struct{}{}:
	default:
	}
}

func (w *world) note(text string) {
	fmt.Fprintf(w.log, "--- %s %s\n", time.Now().Format("15:04:05.000"), text)
}

// hash mixes some numbers with the seed.
func (w *world) hash(values ...uint64) uint64 {
	h := w.seed
	for _, v := range values {
		h = (h ^ v) * 0x9e3779b97f4a7c15
		h = (h ^ h>>29) * 0xbf58476d1ce4e5b9
		h ^= h >> 32
	}
	return h
}

// jitter depends on the seed, the time and the subject, and not on the order in which goroutines call it.
func (w *world) jitter(subject []byte, limit time.Duration) time.Duration {
	h := fnv.New64a()
	h.Write(subject)
	return time.Duration(w.hash(h.Sum64(), uint64(time.Now().UnixNano())) % uint64(limit))
}

func lastByte(a netip.Addr) byte { return a.As16()[15] }

// director returns the director of a name, or nil.
func (w *world) director(name string) *director {
	for _, d := range w.directors {
		if d.name == name {
			return d
		}
	}
	return nil
}

// ownerOf returns the director that has an address of its own on the LAN, or nil.
func (w *world) ownerOf(a netip.Addr) *director {
	for _, d := range w.directors {
		if a == model.HostAddress(d.number) || a == model.HostAddress(100+d.number) {
			return d
		}
	}
	return nil
}

// connect makes all networks subject to the directors' faults.
func (w *world) connect() {
	online := func(name string) bool { d := w.director(name); return d == nil || d.online() }
	w.bgp.Reachable = func(from, to string) bool { return online(from) && online(to) }
	w.syncs.Reachable = w.carries
	w.adverts.SetDelivery(w.deliverAdvert)
	w.streams.Route = func(from, to netip.Addr) (time.Duration, bool) {
		passes := w.isReachable(from) && w.isReachable(to) && !w.blocksCalls(from, to) && !w.blocksCalls(to, from)
		return lanDelay + w.jitter([]byte{lastByte(from), lastByte(to)}, 3*time.Millisecond), passes
	}
}

// carries reports whether a frame gets from one director to another.
func (w *world) carries(from, to, iface string) bool {
	return w.director(from).sendsOn(iface) && w.director(to).receivesOn(iface)
}

func (w *world) deliverAdvert(from, to, iface string, destination netip.Addr) (time.Duration, bool) {
	sender, receiver := w.director(from), w.director(to)
	if h := sender.reach(); h != nil && sender.sendsOn(lan) && !sender.has(edit.Mute) {
		h.links.claimVirtualMACs()
	}

	filtered := sender.has(edit.Mute) || receiver.has(edit.Deaf)
	addressed := destination.IsMulticast() || lastByte(destination)%100 == receiver.number
	return lanDelay, w.carries(from, to, iface) && addressed && !filtered
}

// blocksCalls reports whether the addresses are those of a director and of a partner's API that it cannot reach.
func (w *world) blocksCalls(caller, api netip.Addr) bool {
	from := slices.IndexFunc(w.directors, func(d *director) bool { return d.caller() == caller })
	to := slices.IndexFunc(w.directors, func(d *director) bool { return d.api().Addr() == api })
	if from < 0 || to < 0 || from == to {
		return false
	}

	return w.directors[from].has(edit.CannotRead) || w.directors[to].has(edit.Unreadable)
}

// isReachable reports whether a host has an address and is on the network.
func (w *world) isReachable(a netip.Addr) bool {
	for _, d := range w.directors {
		switch a {
		case d.api().Addr():
			return d.online() && !d.has(edit.APIDown) && !d.paused.Load()
		case d.caller():
			return d.online() && !d.paused.Load()
		case model.HostAddress(d.number):
			return d.exchangesOn(lan) && !d.isolated.Load() && !d.has(edit.CutOff)
		}
	}
	return a == operator || w.servers[a] != nil && !w.servers[a].disconnected.Load()
}
