package probe

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

var databaseEngines = map[spec.DatabaseEngine]struct {
	serve func(backend.Database, net.Conn) error
	check func(*spec.DatabaseCheck) ServerCheck
}{
	spec.PostgreSQL: {backend.Database.ServePostgreSQL, func(v *spec.DatabaseCheck) ServerCheck { return ServerCheck{PostgreSQL: v} }},
	spec.MySQL:      {backend.Database.ServeMySQL, func(v *spec.DatabaseCheck) ServerCheck { return ServerCheck{MySQL: v} }},
	spec.Redis: {func(d backend.Database, conn net.Conn) error {
		if d.TLS != nil {
			conn = tls.Server(conn, d.TLS)
		}
		return d.ServeRedis(conn)
	}, func(v *spec.DatabaseCheck) ServerCheck { return ServerCheck{Redis: v} }},
}

func TestDatabaseChecks(t *testing.T) {
	t.Parallel()
	secure, ca := selfSigned(t)
	trusting, distrusting := spec.DefaultTLSCheck(), spec.DefaultTLSCheck()
	trusting.CACertPEM = ca
	for name, c := range map[string]struct {
		server backend.Database
		check  spec.DatabaseCheck
		want   string
	}{
		"any role":           {backend.Database{Replica: true}, spec.DatabaseCheck{}, ""},
		"primary":            {backend.Database{}, spec.DatabaseCheck{Role: spec.RolePrimary}, ""},
		"writable":           {backend.Database{}, spec.DatabaseCheck{Role: spec.RoleWritable}, ""},
		"replica":            {backend.Database{Replica: true}, spec.DatabaseCheck{Role: spec.RoleReplica}, ""},
		"not the primary":    {backend.Database{Replica: true}, spec.DatabaseCheck{Role: spec.RolePrimary}, "standby: the server is a replica"},
		"not writable":       {backend.Database{Replica: true}, spec.DatabaseCheck{Role: spec.RoleWritable}, "standby: the server is a replica"},
		"not a replica":      {backend.Database{}, spec.DatabaseCheck{Role: spec.RoleReplica}, "standby: the server is a primary"},
		"TLS":                {backend.Database{TLS: secure}, spec.DatabaseCheck{TLS: &trusting}, ""},
		"unknown CA":         {backend.Database{TLS: secure}, spec.DatabaseCheck{TLS: &distrusting}, "the certificate is rejected"},
		"wrong password":     {backend.Database{}, spec.DatabaseCheck{Password: "stale"}, "password authentication failed|Access denied|WRONGPASS"},
		"wrong user":         {backend.Database{}, spec.DatabaseCheck{User: "root"}, "password authentication failed|Access denied|WRONGPASS"},
		"TLS is not offered": {backend.Database{}, spec.DatabaseCheck{TLS: &trusting}, "."},
	} {
		for kind, engine := range databaseEngines {
			v := c.check
			v.User, v.Password = cmp.Or(v.User, "monitor"), cmp.Or(v.Password, "secret")
			check := engine.check(&v)
			check.Server = key(serve(t, func(conn net.Conn) { _ = engine.serve(c.server, conn) }))
			got := probeServer(t, 10*time.Second, check)
			if c.want == "" && got != text(nil) || c.want != "" && (got == text(nil) || !regexp.MustCompile("^("+c.want+")").MatchString(got)) {
				t.Errorf("%s, %s: %s, want %q", kind, name, got, c.want)
			}
		}
	}
}

func TestMySQLCheckQuitsProperly(t *testing.T) {
	t.Parallel()
	ended := make(chan error, 1)
	server := serve(t, func(conn net.Conn) { ended <- backend.Database{}.ServeMySQL(conn) })
	err := Network{}.Server(t.Context(), ServerCheck{Server: key(server), MySQL: &spec.DatabaseCheck{User: "monitor", Password: "secret"}})
	if err = errors.Join(err, <-ended); err != nil {
		t.Error(err)
	}
}

func TestDatabaseChecksSurviveOtherServers(t *testing.T) {
	t.Parallel()
	for name, handle := range map[string]func(net.Conn){
		"silent":      func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) },
		"closes":      func(net.Conn) {},
		"HTTP":        probetest.Raw("HTTP/1.1 400 Bad Request\r\n\r\n"),
		"truncated":   func(conn net.Conn) { _, _ = conn.Write([]byte("\x01\x00\x00\x00\x0a")) },
		"huge":        func(conn net.Conn) { _, _ = conn.Write([]byte("R\x7f\xff\xff\xff")) },
		"endless":     endlessly("x"),
		"echoes AUTH": probetest.Raw("-ERR unknown command 'AUTH', with args beginning with: 'hunter2'\r\n"),
	} {
		for kind, engine := range databaseEngines {
			check := engine.check(&spec.DatabaseCheck{User: "monitor", Password: "hunter2"})
			check.Server = key(serve(t, handle))
			if got := probeServer(t, 100*time.Millisecond, check); got == text(nil) || strings.Contains(got, "hunter2") || strings.Contains(got, "127.0.0.1") {
				t.Errorf("%s, %s: %s", kind, name, got)
			}
		}
	}
}

func TestScriptProbesGoToLoopback(t *testing.T) {
	t.Parallel()
	var dialed string
	n := Network{Dial: func(_ *net.Dialer, _ context.Context, _, address string) (net.Conn, error) {
		dialed = address
		return nil, errors.New("refused")
	}}
	for want, probe := range map[string]spec.TCPCheck{
		"127.0.0.1:8404": {Port: new(8404)},
		"[::1]:80":       {Address: netip.IPv6Loopback(), Port: new(80)},
	} {
		if err := n.Script(t.Context(), spec.CheckScript{Probes: spec.Probes{TCP: &probe}}); err == nil || dialed != want {
			t.Errorf("it dialed %s and returned %v, want %s", dialed, err, want)
		}
	}
}
