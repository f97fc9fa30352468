package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// outcomeOf runs one round, and names how it counts.
func outcomeOf(t *testing.T, n Network, check ServerCheck) string {
	t.Helper()
	ctx, cancel := WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	notes := &Notes{}
	err := n.Server(withNotes(ctx, notes), check)

	switch inconclusive := asInconclusive(err); {
	case err == nil && notes.findings().WriteBlock != nil:
		return "warns"
	case err == nil:
		return "passes"
	case inconclusive != nil && inconclusive.FullPort != 0:
		return "full"
	case inconclusive != nil:
		return "inconclusive"
	case isStandby(err):
		return "standby"
	case isStopped(err):
		return "stopped"
	}
	return "fails"
}

func postgreSQLRejects(e pgproto3.ErrorResponse) func(net.Conn) {
	return func(conn net.Conn) {
		server := pgproto3.NewBackend(conn, conn)
		_, _ = server.ReceiveStartupMessage()
		server.Send(&e)
		_ = server.Flush()
	}
}

func mySQLRejects(number uint16) func(net.Conn) {
	return func(conn net.Conn) {
		_, _ = conn.Write(append([]byte{11, 0, 0, 0, 0xff, byte(number), byte(number >> 8)}, "rejected"...))
	}
}

func redisRejects(message string) func(net.Conn) {
	return func(conn net.Conn) {
		fmt.Fprintf(conn, "-%s\r\n", message)
		_, _ = io.Copy(io.Discard, conn)
	}
}

func TestRejectedLoginsAreClassified(t *testing.T) {
	t.Parallel()
	type pg = pgproto3.ErrorResponse
	warmStandby := postgreSQLRejects(pg{Code: "57P03", Detail: "Hot standby mode is disabled."})
	for name, c := range map[string]struct {
		engine spec.DatabaseEngine
		role   spec.DatabaseRole
		server func(net.Conn)
		want   string
	}{
		"no slot":               {spec.PostgreSQL, "primary", postgreSQLRejects(pg{Code: "53300"}), "full"},
		"the user's limit":      {spec.PostgreSQL, "primary", postgreSQLRejects(pg{Code: "53300", Message: `too many connections for role "lvs"`}), "inconclusive"},
		"pg_hba.conf":           {spec.PostgreSQL, "primary", postgreSQLRejects(pg{Code: "28000"}), "inconclusive"},
		"dropped database":      {spec.PostgreSQL, "primary", postgreSQLRejects(pg{Code: "3D000"}), "fails"},
		"shutting down":         {spec.PostgreSQL, "primary", postgreSQLRejects(pg{Code: "57P03"}), "stopped"},
		"hot_standby off":       {spec.PostgreSQL, "primary", warmStandby, "standby"},
		"the same, in German":   {spec.PostgreSQL, "writable", postgreSQLRejects(pg{Code: "57P03", Detail: "Hot-Standby-Modus ist deaktiviert."}), "standby"},
		"the same, for reading": {spec.PostgreSQL, "replica", warmStandby, "fails"},
		"full PgBouncer":        {spec.PostgreSQL, "", postgreSQLRejects(pg{Code: "08P01", Message: "no more connections allowed (max_client_conn)"}), "full"},
		"max_connections":       {spec.MySQL, "primary", mySQLRejects(1040), "full"},
		"blocked host":          {spec.MySQL, "primary", mySQLRejects(1129), "inconclusive"},
		"expired password":      {spec.MySQL, "primary", mySQLRejects(1862), "inconclusive"},
		"offline_mode":          {spec.MySQL, "primary", mySQLRejects(3032), "stopped"},
		"unknown database":      {spec.MySQL, "primary", mySQLRejects(1049), "fails"},
		"maxclients":            {spec.Redis, "primary", redisRejects("ERR max number of clients reached"), "full"},
		"changed password":      {spec.Redis, "primary", redisRejects("WRONGPASS invalid username-password pair"), "inconclusive"},
		"protected mode":        {spec.Redis, "primary", redisRejects("DENIED Redis is running in protected mode"), "fails"},
		"loading":               {spec.Redis, "primary", redisRejects("LOADING Redis is loading the dataset in memory"), "stopped"},
	} {
		check := databaseEngines[c.engine].check(&spec.DatabaseCheck{User: "lvs", Role: c.role})
		check.Server = key(serve(t, c.server))
		if got := outcomeOf(t, Network{}, check); got != c.want {
			t.Errorf("%s, %s: %s, want %s", c.engine, name, got, c.want)
		}
	}
}

func TestMySQLStatesInWhichOnlyTheLoginWorks(t *testing.T) {
	t.Parallel()
	const galera, synced = "wsrep_on=ON wsrep_provider=libgalera wsrep_desync=OFF ", "wsrep_cluster_status=Primary wsrep_ready=ON "
	for name, c := range map[string]struct {
		variables, status, members string
		// want is part of the failure with the role writable, or "".
		want string
	}{
		"plain MariaDB":         {"wsrep_on=OFF wsrep_provider=none", "wsrep_cluster_status=Disconnected wsrep_ready=OFF", "", ""},
		"Galera without plugin": {"wsrep_on=ON wsrep_provider=none", "wsrep_cluster_status=Disconnected wsrep_ready=OFF", "", ""},
		"synced":                {galera + "wsrep_reject_queries=NONE", synced, "", ""},
		"no quorum":             {galera, "wsrep_cluster_status=non-Primary wsrep_ready=OFF", "", "no quorum"},
		"joining":               {galera, "wsrep_cluster_status=Primary wsrep_ready=OFF", "", "not ready"},
		"rejects queries":       {galera + "wsrep_reject_queries=ALL", synced, "", "rejects queries"},
		"rsync donor":           {galera + "wsrep_sst_method=rsync", synced + "wsrep_local_state_comment=Donor/Desynced", "", "donor"},
		"hot backup donor":      {galera + "wsrep_sst_method=mariabackup", synced + "wsrep_local_state_comment=Donor/Desynced", "", ""},
		"desynchronized":        {galera + "wsrep_sst_method=rsync wsrep_desync=ON", synced + "wsrep_local_state_comment=Donor/Desynced", "", ""},
		"innodb_read_only":      {"innodb_read_only=ON", "", "", "innodb_read_only"},
		"MySQL in recovery":     {"version=8.4.0 innodb_force_recovery=1", "", "", "innodb_force_recovery"},
		"MariaDB in recovery":   {"version=11.4.0-MariaDB innodb_force_recovery=1", "", "", ""},
		"read-only by default":  {"tx_read_only=ON", "", "", "standby: the server is read-only"},
		"group majority":        {"group_replication_group_name=g", "", "ONLINE ONLINE UNREACHABLE", ""},
		"half of a group":       {"group_replication_group_name=g", "", "ONLINE UNREACHABLE", "no quorum"},
	} {
		results := map[string]string{mySQLReadOnlyQuery: "0", mySQLVariablesQuery: c.variables, galeraStatusQuery: c.status, groupMembersQuery: c.members}
		state, err := readMySQLState(spec.DatabaseCheck{Role: spec.RoleWritable}, &Notes{}, func(query string) (rows [][]string, _ error) {
			for row := range strings.FieldsSeq(results[query]) {
				rows = append(rows, strings.Split(row, "="))
			}
			return rows, nil
		})
		if err == nil {
			err = state.require(spec.RoleWritable)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// startRedis returns a Network that reaches a real server, and a session with it.
func startRedis(t *testing.T, options ...string) (Network, redisClient) {
	t.Helper()
	testmark.Program(t, "redis-server")
	dir := t.TempDir()
	socket := filepath.Join(dir, "s")
	server := exec.CommandContext(t.Context(), "redis-server", append([]string{"--port", "0", "--unixsocket", socket, "--dir", dir}, options...)...)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })

	conn, err := net.Dial("unix", socket)
	for deadline := time.Now().Add(time.Minute); err != nil && time.Now().Before(deadline); conn, err = net.Dial("unix", socket) {
		time.Sleep(10 * time.Millisecond)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	dial := func(*net.Dialer, context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	return Network{Dial: dial}, redisClient{conn, bufio.NewReader(conn)}
}

func TestRedisStates(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options                    []string
		primary, writable, replica string
	}{
		"healthy":          {nil, "passes", "passes", "standby"},
		"lacks replicas":   {[]string{"--min-replicas-to-write", "1"}, "warns", "fails", "standby"},
		"out of memory":    {[]string{"--maxmemory", "1"}, "warns", "fails", "standby"},
		"may not rehearse": {[]string{"--user", "default", "on", "nopass", "~*", "+@all", "-multi"}, "passes", "passes", "standby"},
		"stale replica":    {[]string{"--replicaof", "127.0.0.1", "0"}, "standby", "standby", "passes"},
		"closed replica":   {[]string{"--replicaof", "127.0.0.1", "0", "--replica-serve-stale-data", "no"}, "standby", "standby", "fails"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network, session := startRedis(t, c.options...)
			for role, want := range map[spec.DatabaseRole]string{"primary": c.primary, "writable": c.writable, "replica": c.replica} {
				if got := outcomeOf(t, network, ServerCheck{Server: key(one), Redis: &spec.DatabaseCheck{Role: role}}); got != want {
					t.Errorf("%s: %s, want %s", role, got, want)
				}
			}
			if err := session.call(":1", "EXISTS", redisKey); err == nil {
				t.Error("the check has written its key")
			}
		})
	}
}

func TestRedisThatClosesBeforeTheTLSHandshakeIsFull(t *testing.T) {
	t.Parallel()
	check := ServerCheck{Server: key(serve(t, func(net.Conn) {})), Redis: &spec.DatabaseCheck{TLS: new(spec.DefaultTLSCheck())}}
	if got := outcomeOf(t, Network{}, check); got != "full" {
		t.Errorf("%s, want full", got)
	}
}

func TestPostgreSQLVariablesDoNotAffectACheck(t *testing.T) {
	for name, value := range map[string]string{
		"PGSERVICE": "missing", "PGSSLROOTCERT": "/missing", "PGREQUIREAUTH": "scram-sha-256", "PGMINPROTOCOLVERSION": "3.2",
		"PGCHANNELBINDING": "require", "PGTARGETSESSIONATTRS": "standby",
	} {
		t.Setenv(name, value)
	}
	server := serve(t, func(conn net.Conn) { _ = backend.Database{}.ServePostgreSQL(conn) })
	check := ServerCheck{Server: key(server), PostgreSQL: &spec.DatabaseCheck{User: "monitor", Password: "secret"}}
	if got := outcomeOf(t, Network{}, check); got != "passes" {
		t.Errorf("%s: %s", got, probeServer(t, time.Minute, check))
	}
}

// loginCounter counts the connections to a MySQL server, and those that completed the handshake.
type loginCounter struct{ connections, logins atomic.Int32 }

func (c *loginCounter) serve(server backend.Database) func(net.Conn) {
	server.OnMySQLLogin = func() { c.logins.Add(1) }
	return func(conn net.Conn) {
		c.connections.Add(1)
		_ = server.ServeMySQL(conn)
	}
}

func TestMySQLCheckStopsAbortingHandshakesOverTLS(t *testing.T) {
	t.Parallel()
	secure, ca := selfSigned(t)
	old := secure.Clone()
	old.MaxVersion = tls.VersionTLS12
	trusting, distrusting, modern := spec.DefaultTLSCheck(), spec.DefaultTLSCheck(), spec.DefaultTLSCheck()
	trusting.CACertPEM, modern.CACertPEM, modern.MinimumVersion = ca, ca, spec.TLS13

	round := func(notes *Notes, server string, settings *spec.TLSCheck) error {
		ctx, cancel := WithTimeout(withNotes(t.Context(), notes), 20*time.Second)
		defer cancel()
		return Network{}.Server(ctx, ServerCheck{Server: key(server), MySQL: &spec.DatabaseCheck{User: "monitor", Password: "secret", TLS: settings}})
	}
	for name, c := range map[string]struct {
		server *tls.Config
		check  *spec.TLSCheck
	}{"unknown CA": {secure, &distrusting}, "old version": {old, &modern}} {
		var counter loginCounter
		server, notes := serve(t, counter.serve(backend.Database{TLS: c.server})), &Notes{}
		for range 5 {
			if err := round(notes, server, c.check); err == nil || errors.Is(err, spec.ErrInconclusive) {
				t.Errorf("%s: %v, want a failure", name, err)
			}
		}
		if aborted := counter.connections.Load() - counter.logins.Load(); aborted != 1 {
			t.Errorf("%s: %d aborted handshakes, want only the first", name, aborted)
		}

		if err := round(notes, server, &trusting); err != nil {
			t.Errorf("%s: the first round with acceptable TLS fails: %v", name, err)
		}
	}
}
