package httpapi

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi/apitest"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// withOwnedServer returns a fixture whose server belongs to the resource "a", and its view with a read-only token.
func withOwnedServer(t *testing.T) (writer, reader *fixture) {
	t.Helper()
	f := newFixture(t)
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	return f, f.readOnly(t, f.config())
}

func (f *fixture) readOnly(t *testing.T, c Config) *fixture {
	t.Helper()
	tokens, err := auth.ParseTokens([]byte(line("ci", "read", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	routes := Routes(c)
	return &fixture{fakeDirector: f.fakeDirector, store: f.store,
		handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Authorization", "Bearer secret")
			Authenticate(routes, tokens, noClients, c.Log).ServeHTTP(w, r) // a new one, so that rejections are not throttled
		})}
}

// noteAboutServer returns the body of a plan note about the fixture's real server. Each plan has its own run.
func noteAboutServer(t *testing.T, intent spec.PlanIntent) string {
	t.Helper()
	intent.Run = intent.Plan
	body, err := spec.Encode(spec.PlanNoteRequest{Kind: spec.KindRealServer, Key: "web/192.0.2.21:80", PlanIntent: intent})
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

func TestOnlyThePlannedCreateTakesAnObjectOver(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		request string
		want    int
	}{
		"the same run":                     {"creates=x y&workspace=A&run=p1", http.StatusOK},
		"a value that was unknown":         {"creates=x y z&workspace=A", http.StatusOK},
		"a saved plan that was moved":      {"creates=x y&workspace=C&replan=p4", http.StatusOK},
		"another attribute":                {"creates=x z&workspace=A&run=p1", http.StatusPreconditionFailed},
		"another workspace":                {"creates=x y&workspace=B", http.StatusPreconditionFailed},
		"another run in the same location": {"creates=x y&workspace=A&run=p3", http.StatusPreconditionFailed},
		"no plan":                          {"", http.StatusPreconditionFailed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, reader := withOwnedServer(t)
			for _, note := range []string{
				noteAboutServer(t, spec.PlanIntent{Plan: "p1", Workspace: "A", Destroys: true, Owner: "a", Keeps: true, Creates: "x y"}),
				noteAboutServer(t, spec.PlanIntent{Plan: "p2", Workspace: "B", Keeps: true, Creates: "x y"}),
				noteAboutServer(t, spec.PlanIntent{Plan: "p3", Workspace: "A", Keeps: true, Creates: "x y"}),
				noteAboutServer(t, spec.PlanIntent{Plan: "p4", Workspace: "C", Keeps: true, Creates: "x y"}),
			} {
				reader.wantAsResource(t, http.StatusOK, "POST", planNotesPath, note)
			}
			f.wantAsResource(t, test.want, "PUT", serverURL+"?owner=b&"+test.request, server, "If-None-Match", "*")
		})
	}
}

func TestDeleteRemovesAnObjectOrReportsWhyNot(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		owner, plan, run string
		want             spec.KeptReason
	}{
		"the plan of the move": {"a", "p1", "", spec.KeptTransferred},
		"another plan":         {"a", "p2", "", ""},
		"the run of the move":  {"a", "*", "p1", spec.KeptTransferred},
		"another run":          {"a", "*", "p2", ""},
		"another resource":     {"b", "p2", "", spec.KeptOtherOwner},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, _ := withOwnedServer(t)
			f.wantAsResource(t, http.StatusOK, "POST", planNotesPath,
				noteAboutServer(t, spec.PlanIntent{Plan: "p1", Workspace: "A", Destroys: true, Owner: "a", Keeps: true, Creates: "x y"}))
			f.wantAsResource(t, http.StatusOK, "POST", planNotesPath,
				noteAboutServer(t, spec.PlanIntent{Plan: "p2", Workspace: "A", Destroys: true, Owner: "a"}))
			for range 2 { // the client repeats a request whose response was lost
				got := f.call(t, "DELETE", serverURL, "", "Terraform-Owner", test.owner, "Terraform-Plan", test.plan,
					"Terraform-Workspace", "A", "Terraform-Run", test.run).Header.Get("Terraform-Kept")
				d := f.store.Desired()
				if spec.KeptReason(got) != test.want || (d.RealServers.Count()+len(d.PlanNotes) == 0) != (got == "") {
					t.Errorf("kept %q, want %q; the state is %+v", got, test.want, d)
				}
			}
		})
	}
}

func TestDeleteFailsIfOnlyOneOfItsPossiblePlansKeepsTheObject(t *testing.T) {
	t.Parallel()
	f, _ := withOwnedServer(t)
	f.wantAsResource(t, http.StatusOK, "POST", planNotesPath,
		noteAboutServer(t, spec.PlanIntent{Plan: "p1", Workspace: "A", Destroys: true, Owner: "a", Keeps: true, Creates: "x y"}))
	f.wantAsResource(t, http.StatusOK, "POST", planNotesPath,
		noteAboutServer(t, spec.PlanIntent{Plan: "p2", Workspace: "A", Destroys: true, Owner: "a"}))
	before := spec.ETag(f.store.Desired())

	f.want(t, http.StatusConflict, "DELETE", serverURL, "", "Terraform-Owner", "a", "Terraform-Plan", "*",
		"Terraform-Workspace", "A", "Terraform-Run", "later")
	if spec.ETag(f.store.Desired()) != before {
		t.Errorf("the state has changed to %+v", f.store.Desired())
	}
}

// storeClaim gives a resource a claim to the server of "a", as a migrated state has it.
func (f *fixture) storeClaim(t *testing.T, resource string) {
	t.Helper()
	stored := spec.OwnershipReport{Ownership: spec.Ownership{Owner: "a"}, Claims: []spec.Claim{{Owner: resource}}}
	claim := stored.Notes()[0].Put(spec.OwnershipKey(spec.KindRealServer, "web/192.0.2.21:80"))
	if _, err := f.store.Update(func(spec.Desired) ([]spec.Change, error) { return []spec.Change{claim}, nil }); err != nil {
		t.Fatal(err)
	}
}

func TestOwnerAndClaimantMayBothDelete(t *testing.T) {
	t.Parallel()
	for _, owner := range []string{"a", "imported"} {
		f, _ := withOwnedServer(t)
		f.storeClaim(t, "imported")
		f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?plan=p2&owner="+owner, "")
		f.wantAsResource(t, http.StatusNotFound, "GET", serverURL, "")
	}
}

func TestReadScopeAllowsExactlyTheRealDryRuns(t *testing.T) {
	t.Parallel()
	f, _ := withOwnedServer(t)
	f.want(t, http.StatusCreated, "PUT", instancePath, instance)
	routers, c := &fakeRouters{}, f.config()
	c.Routers, c.Anycast = routers, routers
	reader, before := f.readOnly(t, c), f.store.Desired().Revision
	routes := apitest.Read(t, reader.handler).Paths
	for route, operations := range routes {
		path := strings.NewReplacer("{name}", "web", "{server}", "192.0.2.21:80").Replace(route)
		for method := range operations {
			if method = strings.ToUpper(method); method == "GET" || path == planNotesPath {
				continue
			}
			acts := regexp.MustCompile(`/(drain|failover|missed-changes|move-flows|partners|skipped-updates|stage|undo|unfence)$`).MatchString(route)
			for query, rejected := range map[string]bool{"": true, "dry_run=false&dry_run=true": true, "dry_run=true": acts} {
				if got := reader.call(t, method, path+"?to=www&"+query, "{}").StatusCode; (got == http.StatusForbidden) != rejected {
					t.Errorf("%s %s?%s returned %d", method, path, query, got)
				}
			}
		}
	}
	reader.want(t, http.StatusForbidden, "PUT", instancePath+"?dry_run=true", instance, "If-Match", `"guess"`)
	reader.want(t, http.StatusConflict, "PUT", instancePath+"2?dry_run=true&hold=30s", instance)
	if after := f.store.Desired().Revision; after != before || routers.calls != nil {
		t.Errorf("a reader changed the revision from %d to %d, and requested %v", before, after, routers.calls)
	}
}

func TestSavedPlanMovesAClaimedObject(t *testing.T) {
	t.Parallel()
	f, _ := withOwnedServer(t)
	f.storeClaim(t, "imported")
	f.wantAsResource(t, http.StatusOK, "POST", planNotesPath,
		noteAboutServer(t, spec.PlanIntent{Plan: "p1", Workspace: "A", Destroys: true, Owner: "imported", Keeps: true, Creates: "x y"}))
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=imported&plan=*&workspace=A&run=later", "")
	f.serves(t, "the destroy of the move")
}
