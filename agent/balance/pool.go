package balance

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// poolState records which servers of a virtual server get traffic. The order of preference is healthy primary servers,
// healthy backup servers, failing servers (fail open), and the sorry server.
//
// Each pass recomputes it from a count of the servers, in next. The previous state decides only within a quorum's
// hysteresis and while first checks are pending. At most one tier fails open. While the sorry server is in use, none does,
// and no backup server is active.
type poolState struct {
	// Each quorum has its own hysteresis. primaries counts the healthy primary servers, passing adds the backup servers
	// in use, and health adds the servers that fail open. health is the state of the virtual server.
	primaries, passing, health spec.Health
	// backupsActive is set while a backup server gets traffic.
	backupsActive bool
	// open is the tier whose servers get traffic whatever their health, or noTier.
	open tier
	// onlyNewcomers is set if that tier has no established server, so that its newcomers fail open instead.
	onlyNewcomers bool
	// onlySpared is set if the fail-open is the narrow one.
	onlySpared bool
	// anyPasses is set while a server that may take connections passes its check.
	anyPasses bool
	// hasRoom is set while a healthy server that takes connections is not full. Full ones then get no new connections.
	hasRoom bool
	// lastResort is set while the virtual server is up only because it fails open.
	lastResort bool
}

// tier distinguishes primary from backup servers.
type tier uint8

const (
	noTier tier = iota
	primaryTier
	backupTier
)

func tierOf(server spec.RealServer) tier {
	if server.Backup {
		return backupTier
	}
	return primaryTier
}

func (p poolState) failingOpen() bool { return p.open != noTier }

// usesSorryServer reports whether the sorry server replaces all real servers.
func (p poolState) usesSorryServer(v *spec.VirtualServer) bool {
	return v.SorryServer != nil && p.health == spec.Unhealthy
}

// excludes reports whether a server gets no traffic even if it is healthy.
func (p poolState) excludes(v *spec.VirtualServer, server spec.RealServer) bool {
	isUnusedBackup := server.Backup && !p.backupsActive
	return isUnusedBackup || p.usesSorryServer(v)
}

// forces reports whether a server gets traffic even if it is unhealthy.
func (p poolState) forces(server spec.RealServer, state serverState) bool {
	// Failing open overrides only the check, and not a drain or weight 0.
	if p.open != tierOf(server) || state.idle {
		return false
	}

	if p.onlySpared {
		return state.spared
	}

	// A newcomer failed while other servers passed the same check, so the check is probably right about it.
	return !state.newcomer || p.onlyNewcomers
}

// next returns the state of the pool for a new count of its servers.
func (p poolState) next(v *spec.VirtualServer, c poolCount) poolState {
	next := poolState{primaries: c.primary.weights.health(v.Quorum, p.primaries)}

	// Backup servers count only while the primary servers are known to be below quorum.
	var backups quorumCount
	if next.primaries == spec.Unhealthy {
		backups = c.backup.weights
	}
	inUse := quorumCount{
		healthy: c.primary.weights.healthy + backups.healthy,
		unknown: c.primary.weights.unknown + backups.unknown,
	}
	next.passing = inUse.health(v.Quorum, p.passing)
	next.health = next.passing

	// Backup servers that restore the quorum are better than failing servers. They fail open themselves only when
	// there is no primary server to send to.
	primary, backup := c.primary.candidates(), c.backup.candidates()
	backupsRestoreQuorum := backups != quorumCount{} && next.passing != spec.Unhealthy
	switch {
	case v.FailOpen.IsNarrow():
		if next.passing == spec.Unhealthy && c.sparedTier() != noTier {
			next.open, next.onlySpared = c.sparedTier(), true
			next.health = spec.Healthy
		}

	case primary.servers == 0 && backup.failsOpen(v.FailOpen, p.open == backupTier):
		next.open = backupTier
		next.onlyNewcomers = c.backup.established.servers == 0
		next.health = quorumCount{healthy: backup.totalWeight}.health(v.Quorum, p.health)

	case !backupsRestoreQuorum && primary.failsOpen(v.FailOpen, p.open == primaryTier):
		next.open = primaryTier
		next.onlyNewcomers = c.primary.established.servers == 0
		next.health = quorumCount{healthy: primary.totalWeight + backups.healthy}.health(v.Quorum, p.health)
	}
	next.backupsActive = backups.healthy > 0 || next.open == backupTier

	// If all of these together miss the quorum, the sorry server replaces them.
	if next.usesSorryServer(v) {
		next.open = noTier
		next.backupsActive = false
	}

	// After a restart, servers that were failing open count as healthy because they are in the table. So the quorum by
	// itself does not show that any check passes.
	next.anyPasses = primary.passing+backup.passing > 0
	upByChecks := next.passing == spec.Healthy && next.anyPasses
	next.lastResort = next.failingOpen() && next.health == spec.Healthy && !upByChecks

	return next
}

// poolInTable returns what the kernel's table implies about a virtual server that is seen for the first time.
func poolInTable(v spec.VirtualServer, servers map[netip.AddrPort]spec.RealServer, actual ipvs.Service) poolState {
	health := serviceHealthInTable(v, actual)
	p := poolState{primaries: health, passing: health, health: health}

	// A backup server has a weight only while the primary servers are below quorum.
	for address, destination := range actual.Destinations {
		if destination.Weight > 0 && servers[address].Backup {
			p.primaries = spec.Unhealthy
			p.backupsActive = true
		}
	}

	return p
}

// poolCount counts the servers of a virtual server that may take connections: not those that are drained or have weight 0.
type poolCount struct{ primary, backup tierCount }

// tierCount has the weights of a tier for the quorum, and its numbers of servers for fail open.
type tierCount struct {
	weights                quorumCount
	established, newcomers serverCount
	anySpared              bool
}

func (c *poolCount) sparedTier() tier {
	switch {
	case c.primary.anySpared:
		return primaryTier
	case c.backup.anySpared:
		return backupTier
	}
	return noTier
}

// candidates returns the servers that fail open counts and sends to. It ignores newcomers unless there are no others.
func (t tierCount) candidates() serverCount {
	if t.established.servers == 0 {
		return t.newcomers
	}
	return t.established
}

func (c *poolCount) add(of tier, weight int, state serverState) {
	if weight == 0 {
		return
	}

	t := &c.primary
	if of == backupTier {
		t = &c.backup
	}

	t.weights = t.weights.add(weight, state.health)
	t.anySpared = t.anySpared || state.spared
	if state.newcomer {
		t.newcomers.add(weight, state)
	} else {
		t.established.add(weight, state)
	}
}

// serverCount counts servers by their check results.
type serverCount struct{ servers, passing, unknown, totalWeight int }

func (t *serverCount) add(weight int, state serverState) {
	t.totalWeight += weight
	t.servers++

	switch {
	case state.health == spec.HealthUnknown:
		t.unknown++
	case state.health == spec.Healthy && !state.suspected:
		t.passing++
	}
}

// failsOpen reports whether too few servers pass. While that depends on pending first checks, the result is unchanged.
func (t serverCount) failsOpen(f *spec.FailOpen, wasOpen bool) bool {
	if wasOpen {
		return f.Applies(t.passing, t.servers)
	}
	return f.Applies(t.passing+t.unknown, t.servers)
}

// quorumCount is the sum of the weights of a service's servers that are healthy, and of those that may turn out to be.
type quorumCount struct{ healthy, unknown int }

func (c quorumCount) add(weight int, h spec.Health) quorumCount {
	switch h {
	case spec.Healthy:
		c.healthy += weight
	case spec.HealthUnknown:
		c.unknown += weight
	}
	return c
}

// health returns the health of a service by its quorum. Between the two thresholds, and while it depends on pending checks,
// the health is unchanged.
func (c quorumCount) health(q spec.Quorum, before spec.Health) spec.Health {
	needed := q.Needed(before == spec.Healthy)

	switch {
	case c.healthy >= needed:
		return spec.Healthy
	case c.healthy+c.unknown >= needed:
		return before
	}
	return spec.Unhealthy
}

// activeWeight returns what a real server adds to its service's quorum while it is healthy: nothing while it is
// drained.
func activeWeight(desired spec.Desired, key spec.ServerKey, server spec.RealServer) int {
	if _, drained := desired.Drains.Get(key); drained {
		return 0
	}
	return server.Weight
}

// serviceHealthInTable returns what the kernel's table implies of a service that is seen for the first time.
func serviceHealthInTable(v spec.VirtualServer, actual ipvs.Service) spec.Health {
	if v.SorryServer != nil && actual.Destinations[v.SorryServer.AddrPort()].Weight > 0 {
		return spec.Unhealthy
	}

	for _, destination := range actual.Destinations {
		if destination.Weight > 0 {
			return spec.Healthy
		}
	}
	return spec.HealthUnknown
}
