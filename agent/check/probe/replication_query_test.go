package probe

import (
	"testing"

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

func TestRedisPassesWhetherOrNotItReportsReplication(t *testing.T) {
	t.Parallel()
	for rule, readable := range map[string]bool{"+info": true, "-info": false} {
		network, _ := startRedis(t, "--user", "default", "on", "nopass", "+ping", "+role", rule)
		query := &ReplicationQuery{}

		script := spec.CheckScript{Probes: spec.Probes{Redis: &spec.DatabaseCheck{Port: new(6379), Role: spec.RolePrimary}}}
		err := network.Script(withNotes(t.Context(), NewNotes(Input{Replication: query}, Findings{})), script)
		if read := query.State.Stream != ""; err != nil || read != readable {
			t.Errorf("%s: result %v, state %+v (%v)", rule, err, query.State, query.Err)
		}
	}
}
