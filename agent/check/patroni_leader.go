package check

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A member that is no director may be promoted after the leader's Patroni has died. Only a partner's Patroni shows that.

// leaderTimeout keeps a configuration store that hangs from delaying a round.
const leaderTimeout = 250 * time.Millisecond

// namedLeader is the last leader that a Patroni has named. isSelf means that it has named its own member.
type namedLeader struct {
	spec.PatroniLeader
	isSelf bool
}

func (l *namedLeader) update(ctx context.Context, api *patroniAPI, member patroniMember) {
	var name string
	switch {
	case member.leader && member.Patroni.Name != "":
		name = oneLine(member.Patroni.Name)
	case member.leader && l.isSelf:
		return
	default:
		name = api.leaderName(ctx)
	}

	if name != "" && name != l.Name {
		l.Name, l.Since = name, time.Now()
	}
	l.isSelf = member.leader && name != ""
}

// leaderName returns "" if the cluster has no leader, or cannot be read.
func (a *patroniAPI) leaderName(ctx context.Context) string {
	ctx, cancel := withTimeout(ctx, leaderTimeout)
	defer cancel()

	var cluster struct {
		Members []struct {
			Name string `json:"name"`
			Role string `json:"role"`
		} `json:"members"`
	}
	err := a.get(ctx, "/cluster", func(response *http.Response) error {
		return json.UnmarshalRead(io.LimitReader(responseBody(response), maxBody), &cluster)
	})

	for _, m := range cluster.Members {
		if err == nil && m.Role == "leader" {
			return oneLine(m.Name)
		}
	}
	return ""
}

// isReplacedAt reports whether a rival's Patroni has named another leader while this one's role was unverified. An older name
// may be that of a predecessor, from a Patroni that lags.
func (l *namedLeader) isReplacedAt(rival Rival, unverifiedFor time.Duration) bool {
	theirs := rival.Check.Leader
	isNews := rival.Check.At.Sub(theirs.Since) < unverifiedFor
	return l.isSelf && theirs.Name != "" && theirs.Name != l.Name && isNews
}
