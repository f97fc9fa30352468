package system

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PreparedForOthers returns why a connection that began at another director would not survive here yet, and when to check
// again.
func (s *System) PreparedForOthers() (reason string, again time.Duration) {
	for _, key := range []string{"net.ipv4.vs.sloppy_tcp", "net.ipv4.vs.schedule_icmp"} {
		// An error is ignored, because old kernels lack schedule_icmp.
		if value, err := s.Host.Settings.Machine.Sysctl(key); err == nil && value == 0 {
			return key + " is not set yet", time.Second
		}
	}

	const learning = "this director is learning the open connections"
	connections := s.Learner.State()
	if connections.Learning && !connections.Derived { // that covers no anycast address
		return learning, connsync.Discovery / 5
	}

	// If no peer has replayed the connections, the kernel's backup daemon needs time to learn them.
	if left := s.Settings.Learning(); left > 0 && !connections.Learned {
		return learning, left
	}
	return "", 0
}

// PreparedToLearn reports whether the kernel can use the connections that other directors replay.
func (s *System) PreparedToLearn(ctx context.Context) bool {
	_, unchecked := s.Balancer.Awaited(nil)
	settings, _ := s.Settings.Status(ctx)
	syncDaemonRuns := settings.Backup != nil || settings.Master != nil || s.Settings.DerivedDaemons().Running
	return !unchecked && syncDaemonRuns
}

// RemoteServices returns the TCP services whose packets never belong to a socket of this host.
func (s *System) RemoteServices() []netip.AddrPort {
	interfaces, err := s.Host.Interfaces()
	if err != nil {
		return nil
	}
	d := s.Running()
	return connsync.RemoteServices(connsync.SyncedPart(d), d.OwnAddresses(interfaces))
}

// GoneServers implements connsync.Config.Gone. A host counts as dead if it does not respond to a handshake, and a second sign agrees:
// its health check fails, or it is a director and no other director is left.
func (s *System) GoneServers(ctx context.Context, servers []spec.ServerKey, alone bool) (gone []spec.ServerKey) {
	const concurrentProbes = 16
	d := s.Running()

	var isDirector map[netip.Addr]bool
	if alone {
		isDirector = s.DirectorAddresses()
	}

	isSilent := make([]bool, len(servers))
	var probes errgroup.Group
	probes.SetLimit(concurrentProbes)
	for i, key := range servers {
		health, _ := s.Checker.Server(key)
		port := cmp.Or(key.Address.Port(), uint16(d.VirtualServers[key.VirtualServer].Port))
		isSuspect := health == spec.Unhealthy || isDirector[key.Address.Addr()] && !s.Host.IsLocal(key.Address.Addr())
		if !isSuspect || port == 0 {
			continue
		}

		probes.Go(func() error {
			to := netip.AddrPortFrom(key.Address.Addr(), port)
			isSilent[i] = s.Host.Handshakes(ctx, to, 1, d.InstanceVIPs()).Outcome == spec.HandshakeSilent
			return nil
		})
	}
	_ = probes.Wait() // they never fail

	for i, key := range servers {
		if isSilent[i] && ctx.Err() == nil {
			gone = append(gone, key)
		}
	}
	return gone
}
