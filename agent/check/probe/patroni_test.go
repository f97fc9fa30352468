package probe

import (
	"context"
	"net"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func withPatroni(database, patroni probetest.Handler) Network {
	return Network{Listeners: probetest.PatroniListeners, Dial: func(_ *net.Dialer, _ context.Context, _, address string) (net.Conn, error) {
		return probetest.ConnectPatroniHost(address, database, patroni)
	}}
}

func TestPatroniAndItsDatabaseDecideTogether(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		database, patroni probetest.Handler
		password          spec.Secret
		want              string
	}{
		"leader":                    {probetest.ServePrimary, probetest.PatroniLeads, "secret", "passes"},
		"leader before promotion":   {probetest.ServeReplica, probetest.PatroniPromotes, "secret", "warns"},
		"leader without a database": {nil, probetest.PatroniLeads, "secret", "stopped"},
		"leader, wrong password":    {probetest.ServePrimary, probetest.PatroniLeads, "stale", "inconclusive"},
		"replica":                   {probetest.ServeReplica, probetest.PatroniFollows, "secret", "standby"},
		"replica, wrong password":   {probetest.ServeReplica, probetest.PatroniFollows, "stale", "inconclusive"},
		"no lock":                   {probetest.ServePrimary, probetest.PatroniLockless, "secret", "fails"},
		"no lock, wrong password":   {probetest.ServePrimary, probetest.PatroniLockless, "stale", "fails"},
		"primary without Patroni":   {probetest.ServePrimary, nil, "secret", "inconclusive"},
		"replica without Patroni":   {probetest.ServeReplica, nil, "secret", "stopped"},
		"another program's port":    {probetest.ServeReplica, probetest.NotPatroni, "secret", "stopped"},
	} {
		if got := outcomeOf(t, withPatroni(c.database, c.patroni), ServerCheck{Server: key("127.0.0.1:5432"), PostgreSQL: probetest.CheckWithPatroni(c.password)}); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestPlainHTTPCheckRecognizesPatroniReplica(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		patroni    probetest.Handler
		path, want string
	}{
		{probetest.PatroniLeads, "/primary", "passes"},
		{probetest.PatroniFollows, "/primary", "standby"},
		{probetest.PatroniFollows, "/replica?lag=1MB", "fails"},
		{probetest.PatroniResponds(503, "stopped", "replica", false), "/primary", "fails"},
		{probetest.PatroniLockless, "/primary", "fails"},
		{probetest.NotPatroni, "/primary", "fails"},
	} {
		check := spec.DefaultHTTPCheck()
		check.Path = c.path
		if got := outcomeOf(t, withPatroni(nil, c.patroni), ServerCheck{Server: key("192.0.2.11:8008"), HTTP: &check}); got != c.want {
			t.Errorf("case %d: %s, want %s", i, got, c.want)
		}
	}
}
