package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// leaveElection goes to initialize or fault. Only an active router sends priority 0 (§6.4.2, §6.4.3).
func (m *Machine) leaveElection(state spec.InstanceState) {
	if m.state == spec.InstanceActive {
		m.send(packet.PriorityStop)
	}

	m.release()

	m.resuming = false
	m.state = state
	m.pending = false
	m.failingOver = false
	m.vacancy = vacancy{}
	m.activeRouter = netip.Addr{}
}

// maxShutdownWait bounds how long GracefulShutdown keeps the addresses. With long intervals successorTimeout exceeds a
// service manager's stop timeout.
const maxShutdownWait = 5 * time.Second

func (m *Machine) gracefulShutdown(now time.Duration) {
	switch {
	case m.failingOver:
		// Priority 0 was sent already. The wait continues, but the router no longer returns to the election.
		m.failingOver = false
		m.deadline = min(m.deadline, now+maxShutdownWait)
	case m.state != spec.InstanceActive, m.Muted():
		m.leaveElection(spec.InstanceInitialize)
	default:
		m.awaitSuccessor(now, min(successorTimeout(m.params.Interval), maxShutdownWait))
	}
}

func (m *Machine) failover(now time.Duration) {
	m.failedOver = true
	m.resign(now)
}

// deferral is how long a router lets other backups go first after a Yield. It is longer than a successor takes to find
// that it has to yield too.
const deferral = 2 * time.Minute

// resign offers the active role to the other routers, and takes it back if none accepts.
func (m *Machine) resign(now time.Duration) {
	if m.state == spec.InstanceActive {
		m.failingOver = true
		m.awaitSuccessor(now, successorTimeout(m.params.Interval))
	}
}

// awaitSuccessor sends priority 0 but keeps the addresses, because packets need a director until a backup has taken over.
func (m *Machine) awaitSuccessor(now, atMost time.Duration) {
	m.send(packet.PriorityStop)
	m.state = spec.InstanceInitialize
	m.activeRouter = netip.Addr{}
	m.deadline = now + atMost
}

// acceptSuccessor ends a failover or graceful shutdown, because the sender has taken over.
func (m *Machine) acceptSuccessor(now time.Duration, a Advert) {
	if m.failingOver {
		m.follow(now, a)
		return
	}

	m.activeRouter = a.Source
	m.pending = false
	m.releaseAfterTakeover()
}

// giveUpOnSuccessor ends a failover or graceful shutdown after which no other router has taken over.
func (m *Machine) giveUpOnSuccessor(now time.Duration) {
	if m.failingOver {
		m.toActive(now)
		return
	}

	m.pending = false
	m.release()
}
