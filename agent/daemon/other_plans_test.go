package daemon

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

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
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
	tokens, err := auth.ParseTokens([]byte(lines))
	if err != nil {
		a.t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(a.t.Context(), method, "/v1/"+w.path, strings.NewReader(w.body))
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Verify-Change", "true")
	time.Sleep(requestLatency)
	response := httptest.NewRecorder()
	httpapi.Authenticate(a.routes(), tokens, func() map[string]auth.Scope { return nil }, log).ServeHTTP(response, r)
	return response
}

// announced is a plan's edit of web. result is the hash of the updated virtual server. Applies run in the workspace "here".
type announced struct {
	token, workspace string
	result           spec.Fingerprint
	edit             spec.PlannedEdit
}

func (a *servingAgent) announce(plans ...announced) {
	a.t.Helper()
	for i, p := range plans {
		note := a.planNote(spec.PlanIntent{Plan: fmt.Sprint("plan-", i), Workspace: p.workspace, Creates: p.result}, p.edit)
		if response := a.as(p.token, http.MethodPost, note); response.Code != http.StatusOK {
			a.t.Fatal(response.Body)
		}
	}
}

func TestLaterPlanDoesNotExcuseASavedMistake(t *testing.T) {
	t.Parallel()
	wrongVIP, typo := putInstance(withOtherVIP), putService(checkPath("/typo"))

	for name, c := range map[string]struct {
		saved   spec.PlannedEdit
		mistake write
		later   announced
	}{
		"a reader retires the service": {
			saved:   dropsVIP,
			mistake: wrongVIP,
			later:   announced{token: "ci", workspace: "here", edit: retiresWeb},
		},
		"the same token retires it": {
			saved:   dropsVIP,
			mistake: wrongVIP,
			later:   announced{token: "admin", workspace: "here", edit: retiresWeb},
		},
		"a reader moves it": {
			saved:   dropsVIP,
			mistake: wrongVIP,
			later:   announced{token: "ci", workspace: "here", edit: movesWeb},
		},
		"another workspace moves it": {
			saved:   dropsVIP,
			mistake: wrongVIP,
			later:   announced{token: "admin", workspace: "there", edit: movesWeb},
		},
		"a reader moves its VIP": {
			saved:   dropsVIP,
			mistake: wrongVIP,
			later:   announced{token: "ci", workspace: "here", edit: spec.PlannedEdit{RemovesVIP: true, Compound: true, AddsVIP: true}},
		},
		"a team replaces the servers": {
			saved:   updatesService,
			mistake: typo,
			later:   announced{token: "team", workspace: "here", edit: withServiceUpdate(replacesBoth)},
		},
		"the same token has another update": {
			saved:   updatesService,
			mistake: typo,
			later:   announced{token: "admin", workspace: "here", result: "other", edit: withServiceUpdate(replacesBoth)},
		},
		"the same token removes all servers": {
			saved:   updatesService,
			mistake: typo,
			later:   announced{token: "admin", workspace: "here", edit: spec.PlannedEdit{Updates: storedService, Compound: true, Removes: servers{oldA, oldB}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				c.saved.Weights = weights{oldA: 2}
				a.announce(announced{token: "admin", workspace: "here", edit: c.saved}, c.later)
				a.accepts(putServer(oldA, weight(2))) // an earlier write must not use up the plan's notes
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
		a.announce(announced{token: "admin", workspace: "here", edit: replacesBoth}, announced{token: "ci", workspace: "here", edit: spec.PlannedEdit{Removes: servers{oldA, oldB}}})
		if response := a.send(deleteServer(oldA)); !strings.Contains(response, "plan_id") {
			t.Errorf("a destroy that does not identify its plan: %q", response)
		}
		a.wantNoOutage()
	})
}

func TestEarlierPlanDoesNotBlockARequestToTakeOutEveryServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putService(quorum(2)))
		a.announce(announced{token: "admin", workspace: "here", edit: spec.PlannedEdit{Weights: weights{oldA: 0}}},
			announced{token: "admin", workspace: "here", edit: spec.PlannedEdit{Compound: true, Weights: weights{oldA: 0, oldB: 0}}})
		a.accepts(putServer(oldA, weight(0)), putServer(oldB, weight(0)))
	})
}

// The first write of the corrected plan is all of the mistaken one.
func TestCorrectedSavedPlanNeedsAPlanID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		job{a, "first", "mistaken"}.plan(dropsVIP)
		job{a, "second", "corrected"}.plan(movesWeb)
		move := []write{putInstance(withOtherVIP), putService(onOtherVIP)}

		if got := (job{a, "third", "apply"}).apply(move...); got != "ambiguous" || a.staged() {
			t.Errorf("without an ID, the outcome is %q; staged: %t", got, a.staged())
		}

		const named = spec.NamedRunPrefix + "again"
		job{a, named, "again"}.plan(movesWeb)
		if got := (job{a, named, "apply"}).apply(move...); got != "" || a.staged() {
			t.Errorf("with an ID, the outcome is %q; staged: %t", got, a.staged())
		}
	})
}

func TestPlanFromAnotherWorkspaceReleasesAVIPOnlyWithItsService(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.announce(announced{token: "ci", workspace: "there", edit: retiresWeb})
		a.accepts(putInstance(withOtherVIP))
		if !a.holds(initialVIP) {
			t.Error("the VIP was released while its service exists")
		}
		a.accepts(deleteServer(oldA), deleteServer(oldB), write{path: "virtual-servers/web?cascade=true"})
		a.await("the VIP is released", func() bool { return !a.holds(initialVIP) })
	})
}

func TestImportHidesAnObjectFromOthersOnlyIfItsTokenMayWriteIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.as("admin", http.MethodPut, putServer(newC))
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
		for _, step := range []struct{ token, claim, want string }{
			{"ci", `"manages":"state"`, "[admin audit]"},
			{"audit", `"manages":"import"`, "[admin]"},
			{"team", `"manages":"import"`, "[]"},
		} {
			a.as(step.token, http.MethodPost, write{"plan-notes", `{"kind":"real_server","key":"web/192.0.2.33:80","plan":"p",` + step.claim + "}"})
			if got := fmt.Sprint(reportedTo()); got != step.want {
				t.Errorf("after the claim of %s, it is reported to %s, want %s", step.token, got, step.want)
			}
		}
	})
}

func TestReadersDryRunDoesNotDependOnASecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		service := func(method spec.ForwardingMethod, secret string) write {
			return putService(func(v *spec.VirtualServer) {
				v.ForwardingMethod = method
				v.HealthCheck.HTTP.BasicAuth = &spec.BasicAuth{Username: "u", Password: spec.Secret(secret)}
			})
		}
		instance := func(secret string) write {
			return putInstance(func(v *spec.VRRPInstance) {
				v.AuthHMAC = new(spec.DefaultAuthHMAC())
				v.AuthHMAC.ActiveKey = 1
				v.AuthHMAC.Keys = map[string]*spec.HMACKey{"1": {Secret: spec.Secret(strings.Repeat(secret, 8))}}
			})
		}

		a := newServingAgent(t, forwardingOff, service(spec.DirectRouting, "right"), instance("right"))
		outcome := func(token string, w write) string {
			response := a.as(token, http.MethodPut, w.dryRun())
			if response.Code == http.StatusOK {
				return "accepted"
			}
			return response.Body.String()
		}
		for name, with := range map[string]func(string) write{"password": func(s string) write { return service(spec.NAT, s) }, "VRRP key": instance} {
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
		a.announce(announced{token: "admin", workspace: "here", edit: dropsVIP}, announced{token: "ci", workspace: "here", edit: retiresWeb})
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
