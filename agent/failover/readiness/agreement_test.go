package readiness

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// moveServiceToSecondVIP puts the service shop on the VIP of a new instance. Both instances get the sync group, which may be "".
func moveServiceToSecondVIP(s *spec.Snapshot, syncGroup string) {
	vip := netip.MustParsePrefix("192.0.2.101/24")
	editInstance(s, func(v *instanceObject) { v.Spec.SyncGroup = syncGroup })

	second := s.VRRPInstances["web"]
	second.Spec.VirtualRouterID++
	second.Spec.VirtualAddresses = []netip.Prefix{vip}
	s.VRRPInstances["second"] = second

	shop := s.VirtualServers["shop"]
	shop.Spec.Address = vip.Addr()
	s.VirtualServers["shop"] = shop
}

// The provider moves a VIP by tripping a tracker, and the agent by a planned failover.
func TestProviderAndAgentAgreeOnASuccessor(t *testing.T) {
	t.Parallel()
	const first, second = "192.0.2.21:80", "192.0.2.22:80"

	for name, c := range map[string]struct {
		change func(holder, backup *spec.Snapshot)
		fit    bool
	}{
		"equal directors": {fit: true, change: func(_, _ *spec.Snapshot) {}},
		"checks fail on the backup": {change: func(_, backup *spec.Snapshot) {
			setServer(backup, first, failing)
		}},
		"checks fail on both": {fit: true, change: func(holder, backup *spec.Snapshot) {
			setServer(holder, first, failing)
			setServer(backup, first, failing)
		}},
		"a first check is pending": {change: func(_, backup *spec.Snapshot) {
			setServer(backup, second, pending)
		}},
		"connection sync is blocked": {change: func(_, backup *spec.Snapshot) {
			backup.WarningDetails = spec.Warnings{{Code: spec.WarningSyncBlocked}}
		}},
		"the backup missed an apply": {change: func(holder, backup *spec.Snapshot) {
			holder.MissedChanges = missedUpdate("d2", backup)
		}},
		"the backup missed a drain": {change: func(holder, backup *spec.Snapshot) {
			setServer(holder, second, &spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}})
			setServer(backup, second, healthy)
		}},
		"the holder missed the deletion of a service": {fit: true, change: func(holder, backup *spec.Snapshot) {
			clear(backup.VirtualServers)
			backup.MissedChanges = missedUpdate("d1", holder)
			backup.MissedChanges[0].Deleted = true
		}},
		"the backup fails a service that is on standby on the holder": {change: func(holder, backup *spec.Snapshot) {
			shop := holder.VirtualServers["shop"]
			shop.Status.Standby = "it follows an inactive instance"
			holder.VirtualServers["shop"] = shop
			setServer(backup, first, failing)
		}},
		"the backup fails a service of the sync group": {change: func(holder, backup *spec.Snapshot) {
			moveServiceToSecondVIP(holder, "group")
			moveServiceToSecondVIP(backup, "group")
			setServer(backup, first, failing)
		}},
		"the backup fails a service that does not move": {fit: true, change: func(holder, backup *spec.Snapshot) {
			moveServiceToSecondVIP(holder, "")
			moveServiceToSecondVIP(backup, "")
			setServer(backup, first, failing)
		}},
	} {
		holder := director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
		backup := backupDirector(100, healthy)
		c.change(holder, backup)

		obstacle, _ := facts{own: holder, others: serving.Cluster{"d2": backup}}.withoutSuccessor("web")
		if fit := obstacle == ""; fit != c.fit {
			t.Errorf("%s: the agent's obstacle is %q, want fit: %t", name, obstacle, c.fit)
		}

		ready := serving.Cluster{"d1": holder, "d2": backup}.Ready("d2", netip.MustParseAddr("192.0.2.100"))
		if fit := ready.Verdict == spec.VerdictYes; fit != c.fit {
			t.Errorf("%s: Ready = %s (%s), want fit: %t", name, ready.Verdict, ready, c.fit)
		}
	}
}

// An operator may fail over from a stale holder at any price, but an apply must not cause that outage.
func TestSuccessorWhoseNewServersFailIsNotReady(t *testing.T) {
	t.Parallel()
	holder := director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
	backup := backupDirector(100, healthy)
	clear(backup.VirtualServers["shop"].RealServers)
	backup.MissedChanges = missedUpdate("d1", holder)

	for replacement, want := range map[*spec.RealServerState]spec.Verdict{healthy: spec.VerdictYes, failing: spec.VerdictNo} {
		setServer(backup, "192.0.2.31:80", replacement)

		ready := serving.Cluster{"d1": holder, "d2": backup}.Ready("d2", netip.MustParseAddr("192.0.2.100"))
		if ready.Verdict != want {
			t.Errorf("with the server %+v, Ready = %s (%s), want %s", *replacement, ready.Verdict, ready, want)
		}
	}
}

func TestSuccessorThatLacksAServiceOfAStaleHolderIsNotReady(t *testing.T) {
	t.Parallel()
	holder := director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
	backup := backupDirector(100, healthy)
	clear(backup.VirtualServers)
	backup.MissedChanges = missedUpdate("d1", holder)

	ready := serving.Cluster{"d1": holder, "d2": backup}.Ready("d2", netip.MustParseAddr("192.0.2.100"))
	if ready.Reason != serving.NotConfigured {
		t.Errorf("Ready = %s (%s), want that it lacks the service", ready.Verdict, ready)
	}
}
