package trial

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A stage can last for hours. These rules let a write that is not part of the staged edit take effect meanwhile.

// replaces reports whether the write and its plan both take servers out and bring others in.
func (s *serviceWrite) replaces() bool {
	if s.plan.AddsUnknown {
		return true
	}

	removes := s.stored.takesOut(anyServer)
	adds := s.stored.addsServer()
	running := s.whole.from.RealServers[s.whole.name]
	for address, weight := range s.plan.Weights {
		switch {
		case weight == 0:
			removes = true
		case weight > 0 && running[address].PrimaryWeight() == 0:
			adds = true
		}
	}
	return removes && adds
}

// independent reports whether this is a write of servers during a stage, and depends on no other write.
func (s *serviceWrite) independent() bool {
	if !s.staged || s.Kind == spec.KindVirtualServer {
		return false
	}

	partOfEdit := s.By.Undo || s.plan.Updates != "" || s.replaces()
	return !partOfEdit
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
	if total == 0 {
		return false
	}

	quorum := running.VirtualServers[name].Quorum
	keepsQuorum := total >= quorum.Weight-quorum.Hysteresis
	return keepsQuorum || !needsQuorum(running, name)
}

// removesSpareServers reports whether the write only takes out servers that the service can spare and the plan does not
// replace. Such a write need not wait for the rest of a plan, which may not even be its own.
func (s *serviceWrite) removesSpareServers() bool {
	return s.stored.onlyTakesOut() && !s.replaces() && s.servesWith(s.reweighed())
}

// release returns the changes that drain a server which an operator deletes after the staged edit has deleted it. It
// returns nil for any other write, if the stage cannot spare the server, or if the stage keeps nothing else.
func (s *serviceWrite) release(now time.Time) []spec.Change {
	key, _ := spec.ParseServerKey(s.Key) // the key of another kind finds no server
	if !s.isManualDelete() || !s.servesWith([]netip.AddrPort{key.Address}) {
		return nil
	}

	changes := staging.Release(s.stored.from, key, now)
	if released, err := s.stored.from.With(changes...); err != nil || staging.Redundant(released, s.stored.name) {
		return nil
	}
	return changes
}

// stageVerdict returns the verdict that stages a write. The parts of it that need not wait take effect within the stage, if
// that still serves afterward.
func (s *serviceWrite) stageVerdict(rule spec.StageRule, blocked string) verdict {
	result := verdict{stagedBy: rule, blocked: blocked}
	switch {
	case s.independent():
		result.immediate = s.reweighed()
	case blocked != "" && !s.replaces():
		// Only the VIP is missing, which is no reason to keep removed servers.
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
		result := s.stageVerdict(spec.StagedTokenLimit, "")
		result.blocked = blocked
		return result
	}

	result := verdict{stagedBy: spec.StagedTokenLimit, blocked: blocked, immediate: s.reweighed()}
	for address := range s.stored.to.RealServers[name] {
		if _, existed := s.stored.from.RealServers[name][address]; !existed {
			result.immediate = append(result.immediate, address)
		}
	}
	return result
}
