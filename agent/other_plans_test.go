package agent

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// as sends a verified request with the token admin, ci (read), audit (read) or team (limited to web).
func (a *servingAgent) as(token, method string, w write) *httptest.ResponseRecorder {
	a.t.Helper()
	lines := ""
	for name, scope := range map[string]string{"admin": "write", "ci": "read", "audit": "read", "team": "servers:web@192.0.2.32/28"} {
		lines += name + " " + scope + " " + tokenfile.Hash(name) + "\n"
	}
	log := slog.New(slog.DiscardHandler)
	tokens, err := httpapi.ParseTokens([]byte(lines))
	if err != nil {
		a.t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(a.t.Context(), method, "/v1/"+w.path, strings.NewReader(w.body))
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Verify-Change", "true")
	time.Sleep(requestLatency)
	response := httptest.NewRecorder()
	httpapi.Authenticate(a.routes(), tokens, nil, log).ServeHTTP(response, r)
	return response
}

// announced is a plan's edit of web. result is the hash of the updated virtual server. Applies run in the workspace "here".
type announced struct{ token, workspace, result, edit string }

func (a *servingAgent) announce(plans ...announced) {
	a.t.Helper()
	service := a.sys.Store.Desired().VirtualServers["web"]
	for i, p := range plans {
		body := fmt.Sprintf(`{"kind":"virtual_server","key":"web","plan":"plan-%d","workspace":%q,"creates":%q,"edit":{%s}}`,
			i, p.workspace, p.result, strings.NewReplacer("TAG", service.EditTag(), "@", "192.0.2.").Replace(p.edit))
		if response := a.as(p.token, http.MethodPost, write{"plan-notes", body}); response.Code != http.StatusOK {
			a.t.Fatal(response.Body)
		}
	}
}

const (
	dropsVIP   = `"removes_vip":true`
	retiresWeb = dropsVIP + `,"compound":true,"destroys":true,"removes":["@21:80","@22:80"]`
	movesWeb   = dropsVIP + `,"compound":true,"moves":true,"adds_vip":true,"updates":"TAG"`
)

func TestLaterPlanDoesNotExcuseASavedMistake(t *testing.T) {
	t.Parallel()
	const updates = `"updates":"TAG"`
	otherVIP, typo := putInstance(101, "eth0", ""), putWeb(100, 80, "/typo", "")
	for name, c := range map[string]struct {
		saved   string
		mistake write
		later   announced
	}{
		"a reader retires the service":      {dropsVIP, otherVIP, announced{"ci", "here", "", retiresWeb}},
		"the same token retires it":         {dropsVIP, otherVIP, announced{"admin", "here", "", retiresWeb}},
		"a reader moves it":                 {dropsVIP, otherVIP, announced{"ci", "here", "", movesWeb}},
		"another workspace moves it":        {dropsVIP, otherVIP, announced{"admin", "there", "", movesWeb}},
		"a reader moves its VIP":            {dropsVIP, otherVIP, announced{"ci", "here", "", dropsVIP + `,"compound":true,"adds_vip":true`}},
		"a team replaces the servers":       {updates, typo, announced{"team", "here", "", updates + "," + replacesBoth}},
		"the same token has another update": {updates, typo, announced{"admin", "here", "other", updates + "," + replacesBoth}},
		"the same token removes all servers": {updates, typo,
			announced{"admin", "here", "", updates + `,"compound":true,"removes":["@21:80","@22:80"]`}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.announce(announced{"admin", "here", "", c.saved + `,"weights":{"@21:80":2}`}, c.later)
				a.accepts(putServer("21:80", 2)) // an earlier write must not use up the plan's notes
				if a.send(c.mistake) == "" {
					t.Error("the mistake was accepted")
				}
			})
		})
	}
}

func TestReadersPlanDoesNotTurnASavedSwapIntoARemoval(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.announce(announced{"admin", "here", "", replacesBoth}, announced{"ci", "here", "", `"removes":["@21:80","@22:80"]`})
		a.accepts(deleteServer("21:80"), deleteServer("22:80"))
		a.wantNoOutage()
	})
}

func TestEarlierPlanDoesNotBlockARequestToTakeOutEveryServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putWeb(100, 80, "/v1", `,"quorum":{"weight":2}`))
		a.announce(announced{"admin", "here", "", `"weights":{"@21:80":0}`},
			announced{"admin", "here", "", `"compound":true,"weights":{"@21:80":0,"@22:80":0}`})
		a.accepts(putServer("21:80", 0), putServer("22:80", 0))
	})
}

func TestCorrectedPlanReplacesTheMistakenOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.announce(announced{"ci", "here", "", dropsVIP}, announced{"ci", "here", "", movesWeb})
		if a.accepts(putInstance(101, "eth0", ""), putWeb(101, 80, "/v1", "")); a.staged() {
			t.Error("the move is incomplete")
		}
	})
}

func TestPlanFromAnotherWorkspaceReleasesAVIPOnlyWithItsService(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.announce(announced{"ci", "there", "", retiresWeb})
		if a.accepts(putInstance(101, "eth0", "")); !a.holds(100) {
			t.Error("the VIP was released while its service exists")
		}
		a.accepts(deleteServer("21:80"), deleteServer("22:80"), write{path: "virtual-servers/web?cascade=true"})
		a.await("the VIP is released", func() bool { return !a.holds(100) })
	})
}

func TestImportHidesAnObjectFromOthersOnlyIfItsTokenMayWriteIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.as("admin", http.MethodPut, putServer("33:80", 1))
		reportedTo := func() (tokens []string) {
			for _, token := range []string{"admin", "audit", "ci"} {
				var s spec.Snapshot
				if err := spec.DecodeAnswer(a.as(token, http.MethodGet, write{path: "snapshot"}).Body, &s); err != nil {
					t.Fatal(err)
				}
				if len(s.Unmanaged) > 0 {
					tokens = append(tokens, token)
				}
			}
			return tokens
		}
		for _, step := range []struct{ token, route, claim, want string }{
			{"ci", "plan-notes", `"manages":"state"`, "[admin audit]"},
			{"audit", "transfers", `"to":"resource"`, "[admin]"},
			{"team", "plan-notes", `"manages":"import"`, "[]"},
		} {
			a.as(step.token, http.MethodPost, write{step.route, `{"kind":"real_server","key":"web/192.0.2.33:80","plan":"p",` + step.claim + "}"})
			if got := fmt.Sprint(reportedTo()); got != step.want {
				t.Errorf("after the claim of %s, it is reported to %s, want %s", step.token, got, step.want)
			}
		}
	})
}

func TestReadersDryRunDoesNotDependOnASecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		service := func(method, secret string) write {
			return write{"virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"` + method + `","health_check":` +
				`{"interval":"1h","http":{"path":"/v1","basic_auth":{"username":"u","password_wo":"` + secret + `"}}}}`}
		}
		instance := func(secret string) write {
			return putInstance(100, "eth0", `,"auth_hmac":{"active_key":1,"keys":{"1":{"secret_wo":"`+strings.Repeat(secret, 8)+`"}}}`)
		}
		a := newServingAgent(t, putSysctls(`"ip_forward":false`), service("dr", "right"), instance("right"))
		outcome := func(token string, w write) string {
			response := a.as(token, http.MethodPut, write{w.path + "?dry_run=true", w.body})
			if response.Code == http.StatusOK {
				return "accepted"
			}
			return response.Body.String()
		}
		for name, with := range map[string]func(string) write{"password": func(s string) write { return service("nat", s) }, "VRRP key": instance} {
			// No rejection of a dry run depends on a password. The key shows that this test can see a difference.
			for token, differs := range map[string]bool{"admin": name == "VRRP key", "ci": false, "team": false} {
				if right, wrong := outcome(token, with("right")), outcome(token, with("wrong")); (right != wrong) != differs {
					t.Errorf("%s with the right %s: %s\nwith a wrong one: %s", token, name, right, wrong)
				}
			}
		}
	})
}

func TestOnlyWritersClearNotesAndMissedChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.announce(announced{"admin", "here", "", dropsVIP}, announced{"ci", "here", "", retiresWeb})
		if err := a.sys.Partners.Tell(spec.Partners{"d2": "unix://" + filepath.Join(t.TempDir(), "down.sock")}); err != nil {
			t.Fatal(err)
		}
		const missed = `{"remember":[{"kind":"real_server","key":"web/192.0.2.33:80","director":`
		for _, step := range []struct {
			request    string
			status     int
			has, lacks string
		}{
			{"ci GET plan-notes?name=web ", 200, `"caller":"admin"`, "plan-0"},
			{"ci DELETE plan-notes?dry_run=true ", 403, "", "items"},
			{"admin DELETE plan-notes?token=ci ", 422, "", "items"},
			{"admin DELETE plan-notes?caller=ci ", 200, `"ci"`, "admin"},
			{"ci GET plan-notes ", 200, "admin", `"ci"`},
			{"team POST missed-changes " + missed + `"retired"}]}`, 422, "provider block", "items"},
			{"team POST missed-changes " + missed + `"d2"}]}`, 204, "", "items"},
			{"team DELETE missed-changes ", 403, "", "items"},
			{"admin DELETE missed-changes?director=d3 ", 200, "[]", "d2"},
			{"admin DELETE missed-changes?name=web ", 200, "d2", "retired"},
			{"ci GET missed-changes ", 200, "[]", "d2"},
		} {
			words := strings.SplitN(step.request, " ", 4)
			response := a.as(words[0], words[1], write{words[2], words[3]})
			if body := response.Body.String(); response.Code != step.status || !strings.Contains(body, step.has) || strings.Contains(body, step.lacks) {
				t.Errorf("%s: %d %s", step.request, response.Code, body)
			}
		}
	})
}
