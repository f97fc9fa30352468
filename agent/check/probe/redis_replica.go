package probe

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// redisRole has the strings in the response to ROLE. Those of a replica are its role, its source, and the state of the link.
type redisRole []string

// link is a replicaQuery. It does not use INFO, which the check's user need not be allowed to run.
func (r redisRole) link(context.Context) (facts ReplicaFacts, _ error) {
	if len(r) != 3 {
		return facts, nil
	}

	switch r[2] {
	case "connected":
		facts.Link = spec.ReplicaLink{State: spec.ReplicaRunning}
	case "sync":
		facts.Link = spec.ReplicaLink{State: spec.ReplicaUnknown, Detail: "it is receiving a full copy from its source"}
	case "connect", "connecting", "handshake":
		facts.mayBeBrief = true
		facts.Link = spec.ReplicaLink{
			State: spec.ReplicaDisconnected, Detail: "its link to the source is down",
			Fix: "check its replicaof and masterauth, and correct any error in its log",
		}
	}
	return facts, nil
}
