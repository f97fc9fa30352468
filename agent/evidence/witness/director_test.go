package witness

import (
	"context"
	"errors"
	"iter"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

var (
	web      = spec.KindVirtualServer.Named("web")
	vi       = spec.KindVRRPInstance.Named("vi")
	endpoint = netip.AddrPortFrom(st.VIP(100), 80)
	client   = netip.MustParseAddrPort("192.0.2.12:40000")

	answered = spec.Handshakes{Outcome: spec.HandshakeAnswered, Answered: 1, Client: client}
	oneWay   = spec.Handshakes{Outcome: spec.HandshakeAnswered, Answered: 1, Client: client, OneWay: true}
	silent   = spec.Handshakes{Outcome: spec.HandshakeSilent}
	refused  = spec.Handshakes{Outcome: spec.HandshakeRefused}
	lossy    = spec.Handshakes{Outcome: spec.HandshakeSilent, Answered: 1}
)

// fakeDirector is active in every instance, and has the partner d2. Tests change it while the witness sleeps.
type fakeDirector struct {
	sync.Mutex
	desired  spec.Desired
	backup   bool
	partners spec.Partners
	// results are by partner. One without any is unreachable.
	results map[string]spec.Handshakes
	// closed has the endpoints that refuse every witness.
	closed []string
	// udp is the result of UDP queries. Without one, they have the same result as connections.
	udp  spec.Handshakes
	host screening
	// bypassed leaves no entry for the witness, and others is the number of other entries.
	bypassed, excused, deleted, leaves bool
	others                             int
	load, scheduled                    uint64

	// received returns the adverts that the witnesses have received. It may be nil.
	received func() uint64
	// Each response adds segments to allSegments.
	segments, allSegments spec.Segments

	asked     map[netip.AddrPort]int
	suspected int
}

func newDirector(d spec.Desired) *fakeDirector {
	return &fakeDirector{desired: d, partners: spec.Partners{"d2": ""}, results: map[string]spec.Handshakes{"d2": answered},
		asked: map[netip.AddrPort]int{}}
}

// after changes the director, and lets time pass.
func (f *fakeDirector) after(wait time.Duration, change func()) {
	f.Lock()
	change()
	f.Unlock()
	time.Sleep(wait)
	synctest.Wait()
}

func (f *fakeDirector) lock() func() { f.Lock(); return f.Unlock }

func (f *fakeDirector) Running() spec.Desired                            { defer f.lock()(); return f.desired }
func (f *fakeDirector) Partners() spec.Partners                          { defer f.lock()(); return f.partners }
func (f *fakeDirector) Excuses(spec.Subject) bool                        { defer f.lock()(); return f.excused }
func (f *fakeDirector) LeavesQuiesced() bool                             { defer f.lock()(); return f.leaves }
func (f *fakeDirector) Suspect(spec.Subject)                             { defer f.lock()(); f.suspected++ }
func (*fakeDirector) AdvertsSent(string) uint64                          { return uint64(time.Now().Unix()) }
func (*fakeDirector) LossChanged()                                       {}
func (*fakeDirector) PathChanged(spec.Subject, spec.Answer, spec.Answer) {}

func (f *fakeDirector) States() map[string]spec.InstanceState {
	defer f.lock()()
	if f.backup {
		return nil
	}
	return map[string]spec.InstanceState{"vi": spec.InstanceActive}
}

func (f *fakeDirector) Ask(_ context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	f.Lock()
	result, reachable := f.results[partner]
	report := spec.WitnessReport{Results: map[netip.AddrPort]spec.Handshakes{}}
	f.allSegments = spec.Segments{Sent: f.allSegments.Sent + f.segments.Sent, Lost: f.allSegments.Lost + f.segments.Lost}
	report.Segments = f.allSegments
	if f.received != nil {
		report.Adverts = map[string]uint64{"vi": f.received()}
	}
	if r.UDP && f.udp.Outcome != "" {
		result, report.UDP = f.udp, true
	}
	for _, e := range r.Endpoints {
		report.Results[e] = result
		if slices.Contains(f.closed, e.String()) {
			report.Results[e] = refused
		}
		f.asked[e]++
	}
	if !f.bypassed {
		f.scheduled++
	}
	f.Unlock()
	if !reachable {
		time.Sleep(requestTimeout)
		return spec.WitnessReport{}, errors.New("it cannot be reached")
	}
	if result.Outcome == spec.HandshakeSilent {
		time.Sleep(spec.HandshakeTimeout)
	}
	return report, nil
}

func (f *fakeDirector) Scheduled(_ context.Context, services map[string]spec.VirtualServer) (map[string]uint64, error) {
	defer f.lock()()
	counts := map[string]uint64{}
	for name := range services {
		if !f.deleted {
			counts[name] = f.scheduled
		}
	}
	return counts, nil
}

func (f *fakeDirector) Connections(context.Context, string) (map[netip.AddrPort]uint64, error) {
	defer f.lock()()
	return map[netip.AddrPort]uint64{st.Address(1): f.load}, nil
}

func (f *fakeDirector) Table() iter.Seq[conntable.Entry] {
	defer f.lock()()
	entries := make([]conntable.Entry, f.others)
	if !f.bypassed {
		entries = append(entries, conntable.Entry{Client: client})
	}
	return slices.Values(entries)
}

// run runs a witness for one round, on a simulated clock.
func run(t *testing.T, f *fakeDirector, test func(*testing.T, *Witness)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWitness(f)
		f.host.install(w)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = w.Run(ctx) })
		defer running.Wait()
		defer stop()
		f.after(period, func() {})
		test(t, w)
	})
}

// withoutService returns a VIP that the director's own programs serve.
func withoutService(options ...string) spec.Desired {
	return st.With(spec.Desired{}, st.Instance("vi", 100, options...))
}

// newWitness returns a Witness on a host that has no firewall and no client filters, and whose traces show nothing.
func newWitness(d Director) *Witness {
	w := New(d, func() bool { return true }, true)
	w.Admit = func([]netip.Addr) bool { return false }
	w.Firewall = func(spec.Protocol, netip.AddrPort, netip.AddrPort) (_, _ firewall.Fate) {
		return firewall.Passes, firewall.Passes
	}
	w.ExpireFirewall = func() {}
	w.Trace = func() func() map[vipprobe.Ports]vipprobe.Progress {
		return func() map[vipprobe.Ports]vipprobe.Progress { return nil }
	}
	return w
}

func (*fakeDirector) Guesses(spec.Subject) bool { return false }
