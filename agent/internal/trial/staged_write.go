package trial

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A stage can last for hours. These rules let a write that is not part of the staged edit take effect meanwhile.

// replaces reports whether the write and its plan both take servers out and bring others in.
func (s *serviceWrite) replaces() bool {
	removes, adds := s.stored.takesOut(anyServer), s.stored.addsServer()
	for address, weight := range s.plan.Weights {
		removes = removes || weight == 0
		adds = adds || weight > 0 && s.whole.from.RealServers[s.whole.name][address].PrimaryWeight() == 0
	}
	return removes && adds || s.plan.AddsUnknown
}

// independent reports whether this is a write of servers during a stage, and depends on no other write.
func (s *serviceWrite) independent() bool {
	return s.staged && s.Kind != spec.KindVirtualServer && !s.By.Undo && s.plan.Updates == "" && !s.replaces()
}

// reweighed returns the running servers that the write deletes or gives another weight.
func (s *serviceWrite) reweighed() (addresses []netip.AddrPort) {
	name := s.stored.name
	for address := range s.whole.from.RealServers[name] {
		if s.stored.from.RealServers[name][address].Weight != s.stored.to.RealServers[name][address].Weight {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// removed returns the running servers that have no weight in the stored form.
func (s *serviceWrite) removed() (addresses []netip.AddrPort) {
	for address, server := range s.whole.from.RealServers[s.whole.name] {
		if server.Weight > 0 && s.stored.to.RealServers[s.whole.name][address].Weight == 0 {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// servesWith reports whether the running form still serves if these servers get their stored weights.
func (s *serviceWrite) servesWith(addresses []netip.AddrPort) bool {
	name, running := s.whole.name, s.whole.from
	weights := map[netip.AddrPort]int{}
	for address, server := range running.RealServers[name] {
		weights[address] = server.Weight
	}
	for _, address := range addresses {
		weights[address] = s.stored.to.RealServers[name][address].Weight
	}
	total := 0
	for _, address := range s.healthy {
		if _, drained := running.Drains[name][address]; !drained {
			total += weights[address]
		}
	}
	quorum := running.VirtualServers[name].Quorum
	return total > 0 && (total >= quorum.Weight-quorum.Hysteresis || !needsQuorum(running, name))
}

// shrinksStage reports whether the write only takes servers out of a stage that can serve without them.
func (s *serviceWrite) shrinksStage() bool {
	if !s.independent() || !s.stored.onlyTakesOut() {
		return false
	}
	addresses := s.reweighed()
	return len(addresses) > 0 && s.servesWith(addresses)
}

// removesSpareServers reports whether the write only takes out servers that the service can spare and the plan does not
// replace. Such a write need not wait for the rest of a plan, which may not even be its own.
func (s *serviceWrite) removesSpareServers() bool {
	return s.stored.onlyTakesOut() && !s.replaces() && s.servesWith(s.reweighed())
}

// release returns the changes that drain a server which an operator deletes after the staged edit has deleted it. It
// returns nil for any other write, if the stage cannot spare the server, or if the stage holds nothing else.
func (s *serviceWrite) release(now time.Time) []spec.Change {
	key, _ := spec.ParseServerKey(s.Key) // the key of another kind finds no server
	if !s.Deletes || s.Verify || s.By.ID != "" || !s.servesWith([]netip.AddrPort{key.Address}) {
		return nil
	}
	changes := staging.Release(s.stored.from, key, now)
	if released, err := s.stored.from.With(changes...); err != nil || staging.Redundant(released, s.stored.name) {
		return nil
	}
	return changes
}

// held returns the verdict of a write that is staged after its trial.
func (s *serviceWrite) held(blocked string) verdict {
	result := verdict{hold: true, blocked: blocked}
	if s.independent() {
		result.immediate = s.reweighed()
	} else if blocked != "" && !s.replaces() { // only the VIP is missing, which is no reason to keep removed servers
		result.immediate = s.removed()
	}
	if !s.servesWith(result.immediate) {
		result.immediate = nil
	}
	return result
}

// mayFinish reports whether the client's token covers everything that the end of the stage would change.
func (s *serviceWrite) mayFinish(d spec.Desired) bool {
	return s.Permits == nil || s.Permits(d, staging.Finish(d, s.stored.name, time.Now())) == nil
}

// withinStage returns the verdict of a write that would end a stage which its token does not cover. An explicit request
// changes the running servers instead.
func (s *serviceWrite) withinStage(explicit bool) verdict {
	name := s.stored.name
	blocked := s.stored.from.Stages[name].Blocked
	if !explicit {
		result := s.held("")
		result.blocked = blocked
		return result
	}
	result := verdict{hold: true, blocked: blocked, immediate: s.reweighed()}
	for address := range s.stored.to.RealServers[name] {
		if _, existed := s.stored.from.RealServers[name][address]; !existed {
			result.immediate = append(result.immediate, address)
		}
	}
	return result
}
