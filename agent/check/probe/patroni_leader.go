package probe

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A member that is no director may be promoted after the leader's Patroni has died. Only a partner's Patroni shows that.

// NamedLeader is the last leader that a Patroni has named. IsSelf means that it has named its own member.
type NamedLeader struct {
	spec.PatroniLeader
	IsSelf bool
}

func (l *NamedLeader) update(ctx context.Context, cluster *ClusterReader, api *patroniAPI, member patroniMember) {
	var name string
	switch {
	case member.leader && member.Patroni.Name != "":
		name = oneLine(member.Patroni.Name)
	case member.leader && l.IsSelf:
		return
	default:
		name = cluster.leaderName(ctx, api)
	}

	if name != "" && name != l.Name {
		l.Name, l.Since = name, time.Now()
	}
	l.IsSelf = member.leader && name != ""
}
