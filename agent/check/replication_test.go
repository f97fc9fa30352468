package check

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func primaryScript() spec.CheckScript {
	script := spec.DefaultCheckScript()
	script.Timeout = script.Interval
	script.Redis = &spec.DatabaseCheck{Port: new(6379), Role: spec.RolePrimary}
	return script
}

// restrictedReplica is a Prober whose database denies the query of its replication state.
type restrictedReplica struct {
	AlwaysHealthy
	queries atomic.Int64
}

func (p *restrictedReplica) Script(ctx context.Context, _ spec.CheckScript) error {
	probe.ReportReplication(ctx, func() (spec.Replication, error) {
		p.queries.Add(1)
		return spec.Replication{}, errors.New("permission denied")
	})
	return errReplica
}

func TestDeniedReplicationQueryIsRarelyRepeated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		prober := &restrictedReplica{}
		var last spec.Replication
		c := newChecker(prober, func(config *Config) { config.Replication = func(_ string, state spec.Replication) { last = state } })
		c.Set(spec.Desired{CheckScripts: map[string]spec.CheckScript{"db": primaryScript()}})

		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := c.Run(ctx); err != nil {
			t.Fatal(err)
		}

		if queries := prober.queries.Load(); queries != 13 || !last.Replica {
			t.Errorf("%d queries in an hour and the state %+v, want 13 and a replica", queries, last)
		}
		if failure := c.ReplicationFailure("db"); failure != "permission denied" {
			t.Errorf("the failure is %q", failure)
		}
	})
}
