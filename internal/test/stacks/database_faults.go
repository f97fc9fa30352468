package stacks

import (
	"time"
)

// The faults in this file apply to any primary with one replica.

// BeyondFall is long enough for a failing check of the module database-primary to remove the VIP.
const BeyondFall = 6 * time.Second

// AgentRestart must not cost an election, which no replica could win.
func AgentRestart() Fault {
	return Fault{
		Name: "agent restart", AgentOnly: true, Inject: On("d1", "systemctl restart lvs-agent"),
		Server: Stays, Limit: &Cost{Gap: 3 * time.Second}, Recovers: true,
	}
}

// StoppedReplication has d2 stop replicating, which only status can reveal.
func StoppedReplication(stop Step) Fault {
	return Fault{Name: "stopped replication", Inject: stop, Server: Undisturbed, Mentions: "not redundant.*replication stopped"}
}

// WritableReplica has d2 forget its role in a restart. It must not take over when d1 is later interrupted.
func WritableReplica(restart, interrupt Step) Fault {
	return Fault{
		Name: "replica restarts writable", Inject: Steps(restart, Wait(BeyondFall), interrupt),
		Server: Stays, Limit: &Cost{}, Primary: "192.0.2.11", Mentions: `restarted\s+writable`,
	}
}

// PromotionByRestart is the control for WritableReplica: the operator has stopped the primary first.
func PromotionByRestart(unit string, restart Step) Fault {
	// A server that shuts down may not send its last write.
	limit := &Cost{Gap: 30 * time.Second, Lost: 1}
	return Fault{Name: "promotion by restart", Inject: Steps(On("d1", "systemctl stop "+unit), restart), Watch: BeyondFall, Limit: limit}
}
