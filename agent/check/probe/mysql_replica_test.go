package probe

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMySQLReplicaThreads(t *testing.T) {
	t.Parallel()
	for rows, want := range map[string]string{
		"":                       "unconfigured: it has no source",
		"Yes,Yes,0,0":            "running: ",
		"No,No,0,0":              "stopped: its I/O and SQL threads have stopped",
		"Yes,No,0,1062":          "stopped: its SQL thread has stopped (error 1062)",
		"No,Yes,1236,0":          "stopped: its I/O thread has stopped (error 1236)",
		"Connecting,Yes,1045,0":  "disconnected: its I/O thread cannot connect to the source (error 1045)",
		"Preparing,Yes,0,0":      "unknown: its I/O thread has not connected to the source yet",
		"Yes,Yes,0,0 Yes,No,0,0": "stopped: its SQL thread has stopped",
	} {
		for _, term := range []string{"Slave", "Replica"} {
			sources := mySQLTable{columns: []string{term + "_IO_Running", term + "_SQL_Running", "Last_IO_Errno", "Last_SQL_Errno"}}
			for row := range strings.FieldsSeq(rows) {
				sources.rows = append(sources.rows, strings.Split(row, ","))
			}

			link := replicaDialect{}.worstLink(sources)
			if got := fmt.Sprintf("%s: %s", link.State, link.Detail); got != want {
				t.Errorf("%s %s: %q, want %q", term, rows, got, want)
			}
		}
	}
}

func TestMySQLReplicaStatementFitsTheServer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		role                      spec.DatabaseRole
		readOnly, variables, want string
	}{
		{"primary", "1", "version=5.7.44-log", "SHOW SLAVE STATUS"},
		{"primary", "1", "version=8.0.21", "SHOW SLAVE STATUS"},
		{"primary", "1", "version=8.4.0", "SHOW REPLICA STATUS"},
		{"writable", "0", "version=10.11.6-MariaDB-log", "SHOW ALL SLAVES STATUS"},
		{"writable", "0", "version=10.11.6-MariaDB wsrep_on=ON", ""},
		{"primary", "1", "version=8.4.0 group_replication_group_name=g", ""},
		{"primary", "0", "version=8.4.0", ""},
		{"", "1", "version=8.4.0", ""},
	} {
		results := map[string]string{mySQLReadOnlyQuery: c.readOnly, mySQLVariablesQuery: c.variables}
		state, err := readMySQLState(spec.DatabaseCheck{Role: c.role}, &Notes{}, func(query string) (rows [][]string, _ error) {
			for row := range strings.FieldsSeq(results[query]) {
				rows = append(rows, strings.Split(row, "="))
			}
			return rows, nil
		})
		if err != nil || state.dialect.statement != c.want {
			t.Errorf("%+v: %q, %v", c, state.dialect.statement, err)
		}
	}
}

func TestMissingReplicaPrivilegeNamesTheGrant(t *testing.T) {
	t.Parallel()
	for variables, want := range map[string]string{
		"version=8.4.0":                  "GRANT REPLICATION CLIENT ON *.* TO 'lvs'@'%'",
		"group_replication_group_name=g": "GRANT SELECT ON performance_schema.replication_group_members TO 'lvs'@'%'",
	} {
		facts := writableFacts(t, map[string]string{mySQLVariablesQuery: "n=v " + variables, "SELECT CURRENT_USER() AS account": "account lvs@%"})
		if facts.Link.State != spec.ReplicaUnknown || !strings.Contains(facts.Link.Fix, want) {
			t.Errorf("%s: %+v", variables, facts.Link)
		}
	}
}

// writableFacts reads a server that denies all other queries. A result has rows like "a=b", of which the first names the columns.
func writableFacts(t *testing.T, results map[string]string) ReplicaFacts {
	t.Helper()
	results[mySQLReadOnlyQuery] = "read_only 0"

	query := func(_ context.Context, text string) (mySQLTable, error) {
		var rows [][]string
		for row := range strings.FieldsSeq(results[text]) {
			rows = append(rows, strings.Split(row, "="))
		}

		switch {
		case rows != nil:
			return mySQLTable{columns: rows[0], rows: rows[1:]}, nil
		case text == groupMembersQuery:
			return mySQLTable{}, &mysql.MySQLError{Number: mySQLTableDenied}
		}
		return mySQLTable{}, &mysql.MySQLError{Number: mySQLPrivilegeMissing}
	}

	state, err := readMySQLState(spec.DatabaseCheck{Role: spec.RoleWritable}, &Notes{}, func(text string) ([][]string, error) {
		result, err := query(t.Context(), text)
		return result.rows, err
	})
	if err != nil {
		t.Fatal(err)
	}

	facts, err := state.reader(spec.RoleWritable, query)(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return facts
}

func TestHangingReplicaQueryIsAbandonedAndSpacedOut(t *testing.T) {
	t.Parallel()
	for before, want := range map[spec.ReplicaState]spec.ReplicaState{"running": "unknown", "stopped": "stopped"} {
		synctest.Test(t, func(t *testing.T) {
			queries := 0
			hang := func(ctx context.Context) (ReplicaFacts, error) {
				queries++
				<-ctx.Done()
				return ReplicaFacts{}, ctx.Err()
			}

			var reading ReplicaReading
			reading.Link.State, reading.Progress.Applied = before, map[string]uint64{"1/log": 1}
			for range 100 {
				round, cancel := WithTimeout(t.Context(), time.Second)
				reading = reading.next(round, hang)
				if round.Err() != nil {
					t.Error("the round has timed out")
				}
				cancel()
				time.Sleep(time.Second)
			}

			if reading.Progress.Applied != nil {
				t.Error("an outdated position remains")
			}
			if queries != 6 || reading.Link.State != want {
				t.Errorf("%s after %d queries, want %s after 6", reading.Link.State, queries, want)
			}
		})
	}
}
