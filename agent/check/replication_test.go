package check

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestParsePostgreSQLReplication(t *testing.T) {
	t.Parallel()
	const system, started = "7725840483243612960", "1798812414.229047"

	for row, want := range map[string]spec.Replication{
		"t t 0 0 0":                      {Stream: system, Process: started, Replica: true, Connected: true},
		"f f 0000001A 50421696 50421648": {Stream: system, Process: started, Parent: system, Timeline: 26, Position: 0x3015FC0, Fork: 0x3015F90},
		"f off":                          {},
	} {
		if got, _ := parsePostgreSQLReplication(system + " " + started + " " + row); got != want {
			t.Errorf("%s: %+v, want %+v", row, got, want)
		}
	}
}

func TestParseRedisReplication(t *testing.T) {
	t.Parallel()
	const master = "role:master\r\nconnected_slaves:0\r\nmaster_replid:5e\r\nmaster_repl_offset:50\r\n"

	for info, want := range map[string]spec.Replication{
		master + "master_replid2:00\r\nsecond_repl_offset:-1": {Process: "ca", Stream: "5e", Position: 50},
		master + "master_replid2:7e\r\nsecond_repl_offset:51": {Process: "ca", Stream: "5e", Position: 50, Parent: "7e", Fork: 50},

		"role:slave\r\nmaster_link_status:up\r\nmaster_replid:7e\r\nmaster_repl_offset:50": {Process: "ca", Stream: "7e", Replica: true, Connected: true},
		"role:master\r\nmaster_repl_offset:50":                                             {},
	} {
		if got, _ := parseRedisReplication("# Server\r\nrun_id:ca\r\n" + info); got != want {
			t.Errorf("%q: %+v, want %+v", info, got, want)
		}
	}
}

func primaryScript() spec.CheckScript {
	script := spec.DefaultCheckScript()
	script.Timeout = script.Interval
	script.Redis = &spec.DatabaseCheck{Port: new(6379), Role: spec.RolePrimary}
	return script
}

func TestRedisPassesWhetherOrNotItReportsReplication(t *testing.T) {
	t.Parallel()
	for rule, readable := range map[string]bool{"+info": true, "-info": false} {
		network, _ := startRedis(t, "--user", "default", "on", "nopass", "+ping", "+role", rule)
		query := &replicationQuery{}

		err := network.Script(withNotes(t.Context(), &roundNotes{replication: query}), primaryScript())
		if read := query.state.Stream != ""; err != nil || read != readable {
			t.Errorf("%s: result %v, state %+v (%v)", rule, err, query.state, query.err)
		}
	}
}

// restrictedReplica is a Prober whose database denies the query of its replication state.
type restrictedReplica struct {
	AlwaysHealthy
	queries atomic.Int64
}

func (p *restrictedReplica) Script(ctx context.Context, _ spec.CheckScript) error {
	reportReplication(ctx, func() (spec.Replication, error) {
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
		c := New(Config{Prober: prober, Replication: func(_ string, state spec.Replication) { last = state }})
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
