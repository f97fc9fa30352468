package check

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A member that is no director may be promoted after the leader's Patroni has died. Only a partner's Patroni shows that.

// namedLeader is the last leader that a Patroni has named. isSelf means that it has named its own member.
type namedLeader struct {
	spec.PatroniLeader
	isSelf bool
}

func (l *namedLeader) update(ctx context.Context, cluster *clusterReader, api *patroniAPI, member patroniMember) {
	var name string
	switch {
	case member.leader && member.Patroni.Name != "":
		name = oneLine(member.Patroni.Name)
	case member.leader && l.isSelf:
		return
	default:
		name = cluster.leaderName(ctx, api)
	}

	if name != "" && name != l.Name {
		l.Name, l.Since = name, time.Now()
	}
	l.isSelf = member.leader && name != ""
}
