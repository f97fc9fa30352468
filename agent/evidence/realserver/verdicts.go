package realserver

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdicts is what the rest of the agent reads. Its lock is taken after Watch.mu, and its inner maps are replaced, never modified.
type verdicts struct {
	mu        sync.Mutex
	byService map[string]map[netip.AddrPort]balance.Verdict
	findings  map[string]Finding

	// recorded is what the ledger has, and confirmed the number of confirmed servers. Both belong to the loop of rounds.go.
	recorded  []Record
	confirmed int
}

// Verdicts returns those of a virtual server's real servers that are not simply in service. The caller must not modify the map.
func (w *Watch) Verdicts(service string) map[netip.AddrPort]balance.Verdict {
	w.verdicts.mu.Lock()
	defer w.verdicts.mu.Unlock()
	return w.verdicts.byService[service]
}

// Confirmed returns the real servers of a virtual server that have passed a probe or served a client.
func (w *Watch) Confirmed(service string) map[netip.AddrPort]bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	confirmed := map[netip.AddrPort]bool{}
	if v := w.services[service]; v != nil {
		for address, s := range v.servers {
			confirmed[address] = s.isConfirmed()
		}
	}
	return confirmed
}

func (s *server) verdict() balance.Verdict {
	v := balance.Verdict{Out: s.out.reason, Fault: s.out.fault, Gone: time.Now().Before(s.goneUntil)}
	if s.target.mayPause {
		v.Paused = cmp.Or(s.paused, s.stall.reason)
	}
	return v
}

// publish passes on the verdicts of a service. The caller must not hold w.mu.
func (w *Watch) publish(v *service) {
	w.mu.Lock()
	name := v.name
	changed := w.services[name] == v && w.updateVerdicts(v)
	w.mu.Unlock()

	if changed {
		w.config.Changed(name)
	}
}

// updateVerdicts reports whether they have changed. The caller must hold w.mu.
func (w *Watch) updateVerdicts(v *service) (changed bool) {
	var now map[netip.AddrPort]balance.Verdict
	for address, s := range v.servers {
		if verdict := s.verdict(); verdict != (balance.Verdict{}) {
			if now == nil {
				now = map[netip.AddrPort]balance.Verdict{}
			}
			now[address] = verdict
		}
	}

	w.verdicts.mu.Lock()
	defer w.verdicts.mu.Unlock()

	changed = !maps.Equal(now, w.verdicts.byService[v.name])
	if w.verdicts.byService[v.name] = now; now == nil {
		delete(w.verdicts.byService, v.name)
	}
	return changed
}

// publishAll passes on all verdicts, and stores those that outlast the agent.
func (w *Watch) publishAll() {
	var changed []string
	var records []Record
	var confirmed int

	w.mu.Lock()
	for name, v := range w.services {
		if w.updateVerdicts(v) {
			changed = append(changed, name)
		}
		for _, s := range v.servers {
			records = s.appendRecord(records)
			if s.isConfirmed() {
				confirmed++
			}
		}
	}
	changed = append(changed, w.forgetDeleted()...)
	w.mu.Unlock()

	if len(changed) > 0 {
		w.config.Changed(changed...)
	}
	if confirmed != w.verdicts.confirmed {
		w.verdicts.confirmed = confirmed
		w.config.StatusChanged()
	}
	w.store(records)
}

// forgetDeleted drops the verdicts of services that no longer exist, and returns their names. The caller must hold w.mu.
func (w *Watch) forgetDeleted() []string {
	w.verdicts.mu.Lock()
	defer w.verdicts.mu.Unlock()

	deleted := slices.DeleteFunc(slices.Collect(maps.Keys(w.verdicts.byService)), func(name string) bool { return w.services[name] != nil })
	for _, name := range deleted {
		delete(w.verdicts.byService, name)
	}
	return deleted
}

// Record is a server that is out for a probe that had passed. The next agent would otherwise send it clients, because the probe has
// never passed there.
type Record struct {
	VirtualServer string         `json:"virtual_server"`
	Server        netip.AddrPort `json:"server"`
	Probe         uint8          `json:"probe"`
	Reason        string         `json:"reason"`
}

// Ledger has the records on disk.
type Ledger interface {
	Entries() ([]Record, error)
	Set(...Record) error
}

func (r Record) key() spec.ServerKey {
	return spec.ServerKey{VirtualServer: r.VirtualServer, Address: r.Server}
}

// inherit publishes the records of the previous agent.
func (w *Watch) inherit() {
	records, err := w.config.Ledger.Entries()
	if err != nil {
		w.config.Log.Warn("cannot read which real servers had failed their derived probes", "error", err)
	}

	out := spec.Servers[balance.Verdict]{}
	w.inherited = map[spec.ServerKey]Record{}
	for _, r := range records {
		w.inherited[r.key()] = r
		out.Put(r.key(), balance.Verdict{Out: r.Reason})
	}
	w.verdicts.byService, w.verdicts.recorded = out, records
}

// resume takes a new server out if the previous agent had. r may be the zero value.
func (s *server) resume(r Record, t target) {
	if r.Reason != "" && kind(r.Probe) < kinds && t.isProbed() {
		s.trust[r.Probe] = passes
		s.takeOut(kind(r.Probe), r.Reason, "")
	}
}

func (s *server) appendRecord(records []Record) []Record {
	if !s.isOut() || s.trust[s.out.by] != passes {
		return records
	}
	return append(records, Record{VirtualServer: s.service.name, Server: s.target.address, Probe: uint8(s.out.by), Reason: s.out.reason})
}

func (w *Watch) store(records []Record) {
	slices.SortFunc(records, func(a, b Record) int { return a.key().Compare(b.key()) })
	if slices.Equal(records, w.verdicts.recorded) {
		return
	}

	w.verdicts.recorded = records
	if err := w.config.Ledger.Set(records...); err != nil {
		w.config.Log.Warn("cannot record which real servers fail their derived probes; a restart would return them to service", "error", err)
	}
}
