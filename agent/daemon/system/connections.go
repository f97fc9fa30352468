package system

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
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
