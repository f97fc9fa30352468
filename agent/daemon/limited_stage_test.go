package daemon

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sharedAgent serves with .21 and .22, and returns clients by token. The token "team" covers only .22 and .32.
func sharedAgent(t *testing.T) (*servingAgent, map[string]*client.Client) {
	t.Helper()
	c := memoryConfig(t)
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "tokens")}
	tokens := "reader read " + tokenfile.Hash("reader") + "\nteam servers:web@192.0.2.22/32,192.0.2.32/32 " + tokenfile.Hash("team") + "\n"
	if err := os.WriteFile(c.Auth.TokenFile, []byte(tokens), 0o600); err != nil {
		t.Fatal(err)
	}
	a := &servingAgent{t: t, backends: &backends{}, table: &watchedTable{Fake: ipvs.NewFake()}}
	a.Agent = assembled(t, c, store.InMemory(), func(p *host.Host) {
		listenInMemory(t, p)
		p.Table, p.Prober = a.table, a.backends
	})
	begin(t, a.Agent)
	<-a.Started()
	a.accepts(putService(), putServer(oldA), putServer(oldB))
	a.awaitServing(oldA, oldB)
	a.accepts(putServer(oldB)) // waits until the status has caught up with the table
	clients := map[string]*client.Client{}
	for _, token := range []string{"reader", "team"} {
		var err error
		if clients[token], err = client.New(client.Config{Name: "d1", Endpoint: "http://" + a.Address().String(), Token: token, Dial: a.sys.Host.Dial}); err != nil {
			t.Fatal(err)
		}
	}
	return a, clients
}

func TestLimitedTokenEndsOnlyAStageWithinItsLimits(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		plan   spec.PlannedEdit
		write  write
		staged bool
	}{
		"new VIP": {
			write:  putService(onOtherVIP, requiringVIP),
			staged: true,
		},
		"new port": {
			plan:   withServiceUpdate(replacesBothWith(oldAOnPort81)),
			write:  putService(onPort81),
			staged: true,
		},
		"another team's server": {
			plan:   replacesBoth,
			write:  deleteServer(oldA),
			staged: true,
		},
		"its own server": {
			plan:   replacesBoth,
			write:  deleteServer(oldB),
			staged: false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a, clients := sharedAgent(t)
				a.plan("p", c.plan)
				a.accepts(c.write)
				a.wantStaged(oldA, oldB)
				if err := clients["team"].RealServers().Delete(t.Context(), "web/192.0.2.22:80", client.DeleteOptions{}); err != nil {
					t.Fatal(err)
				}
				if a.staged() != c.staged || !a.table.servesWith(oldA) {
					t.Errorf("staged: %t\n%s", a.staged(), a.table)
				}
			})
		})
	}
}

func TestPermissionToDrainIsCheckedWithoutAChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a, clients := sharedAgent(t)
		a.accepts(putServer(newB, func(s *spec.RealServer) { s.OnFailure = spec.Quiesce }))
		a.drain(http.MethodPost, oldB)
		revision := a.sys.Store.Desired().Revision
		if err := clients["team"].MayDrain(t.Context(), "web/192.0.2.22:80"); err != nil {
			t.Error(err)
		}
		for key, token := range map[string]string{"web/192.0.2.21:80": "team", "web/192.0.2.32:80": "team", "web/192.0.2.22:80": "reader"} {
			_, err := clients[token].Drain(t.Context(), key, client.SomeDirectors)
			if check := clients[token].MayDrain(t.Context(), key); !client.IsStatus(check, http.StatusForbidden) || !client.IsStatus(err, http.StatusForbidden) {
				t.Errorf("%s, %s: the check returns %v, and the drain %v", token, key, check, err)
			}
		}
		if a.sys.Store.Desired().Revision != revision {
			t.Error("the state has changed")
		}
	})
}
