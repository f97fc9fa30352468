package provider

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// instanceOn is a VRRP instance whose members are named d1 to d9. The first has the highest priority.
func instanceOn(unicast bool, members ...string) string {
	var entries []string
	for _, name := range members {
		address := "null"
		if unicast {
			address = fmt.Sprintf(`"192.0.2.1%s"`, name[1:])
		}
		entries = append(entries, fmt.Sprintf("%s = { priority = %d, unicast_address = %s }", name, 200-int(name[1]-'0'), address))
	}
	return fmt.Sprintf(`resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  unicast           = %t
  members           = { %s }
}`, unicast, strings.Join(entries, ", "))
}

// reportsPartner has a director report d2 as its partner. The fields are those of a spec.ClusterDirector.
func reportsPartner(fields string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/v1/cluster" {
			return false
		}
		directors := []json.RawMessage{[]byte(`{"name":"d1"}`)}
		if fields != "" {
			directors = append(directors, []byte(`{"name":"d2","endpoint":"https://192.0.2.12:8443",`+fields+`}`))
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string][]json.RawMessage{"directors": directors}) // the client may be gone
		return true
	}
}

const (
	partnerRunsWeb = `"status":{"name":"d2","vrrp_instances":{"web":{"state":"backup"}}}`
	partnerIsEmpty = `"status":{"name":"d2"}`
	partnerIsDown  = `"error":"no route to host"`
)

func TestPlanLeavesNoRunningMemberBehindThatWouldTakeTheVIP(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	d1, d3 := directors["d1"], directors["d3"]
	w := otherWorkspace(t, directors, instanceOn(true, "d1", "d2"))
	w.must(t, "apply", "-auto-approve")

	withoutD2 := providerBlock(map[string]*testDirector{"d1": d1, "d3": d3})
	newEndpoint := providerBlock(map[string]*testDirector{"d1": d1, "d2": d3})
	replaced := instanceOn(true, "d1", "d3")
	for _, c := range []struct {
		name, block, config, partner string
		exitCode                     int
		want                         string
	}{
		{"it runs", withoutD2, replaced, partnerRunsWeb, 1, "d2 Is Still Running"},
		{"the rest switch to multicast", withoutD2, instanceOn(false, "d1"), partnerRunsWeb, 1, "d2 Is Still Running"},
		{"no director knows it", withoutD2, replaced, "", 1, "d2 May Still Be Running"},
		{"it is down", withoutD2, replaced, partnerIsDown, 0, "d2 Must Stay Off"},
		{"it was reinstalled", withoutD2, replaced, partnerIsEmpty, 0, "Removed Director"},
		{"a new host has its name", newEndpoint, strings.Replace(instanceOn(true, "d1", "d2"), ".12", ".13", 1), partnerRunsWeb, 1, "d2 Is Still Running"},
		{"a new host has its address too", newEndpoint, instanceOn(true, "d1", "d2"), "", 0, "lvs_vrrp_instance.test"},
		{"it stays in the provider block", providerBlock(directors), replaced, partnerRunsWeb, 0, "lvs_vrrp_instance.test"},
	} {
		d1.setFault(reportsPartner(c.partner))
		w.override(t, c.block)
		w.write(t, "resource.tf", c.config)
		if output, exitCode := w.terraform(t, "plan"); exitCode != c.exitCode || !strings.Contains(output, c.want) {
			t.Errorf("%s: exit status %d, want %d and %q:\n%s", c.name, exitCode, c.exitCode, c.want, output)
		}
	}
}

func TestMulticastMemberMayBeLeftBehindUnlessTheAdvertsChange(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := otherWorkspace(t, directors, instanceOn(false, "d1", "d2"))
	w.must(t, "apply", "-auto-approve")

	directors["d1"].setFault(reportsPartner(partnerRunsWeb))
	w.override(t, providerBlock(map[string]*testDirector{"d1": directors["d1"]}))
	w.run(t, instanceOn(false, "d1"), "plan")
	w.write(t, "resource.tf", strings.Replace(instanceOn(false, "d1"), "= 51", "= 52", 1))
	w.wantError(t, "d2 Is Still Running", "plan")
}

func TestActiveDirectorHandsOverBeforeItLeaves(t *testing.T) {
	t.Parallel()
	const failover, deletes = "d1 POST /v1/vrrp-instances/web/failover", "d1 DELETE /v1/vrrp-instances/web"
	for name, c := range map[string]struct {
		unicast bool
		stay    []string
		want    []string
	}{
		"multicast": {false, []string{"d2"}, []string{"d2" + putWeb, failover, deletes}},
		// d3 is held while d2 gets its new peers.
		"unicast": {true, []string{"d2", "d3"}, []string{failover, "d3" + putWeb, deletes, "d2" + putWeb, "d3" + putWeb}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2", "d3")
			w := otherWorkspace(t, directors, instanceOn(c.unicast, "d1", "d2"))
			w.must(t, "apply", "-auto-approve")
			makeActive(directors, "d1")
			directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/failover") {
					makeActive(directors, "d2")
				}
				return false
			})
			directors["d1"].log.takeWrites()

			w.run(t, instanceOn(c.unicast, c.stay...), "apply", "-auto-approve")

			var got []string
			for _, request := range directors["d1"].log.takeWrites() {
				withoutQuery, _, _ := strings.Cut(request, "?")
				got = append(got, withoutQuery)
			}
			got = slices.DeleteFunc(got, func(request string) bool { return !strings.Contains(request, "/vrrp-instances/") })
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}

func TestActiveDirectorStaysWhileEveryOtherMemberIsInFault(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := otherWorkspace(t, directors, instanceOn(false, "d1"))
	w.must(t, "apply", "-auto-approve")
	makeActive(directors, "d1")
	directors["d2"].setState("web", spec.InstanceFault)

	w.write(t, "resource.tf", instanceOn(false, "d2"))
	w.wantError(t, "every remaining member is in fault (d2: eth0 is down)", "apply", "-auto-approve")
	if len(directors["d1"].store.Desired().VRRPInstances) == 0 {
		t.Fatal("d1 has lost the instance")
	}

	directors["d2"].setState("web", spec.InstanceBackup)
	w.must(t, "apply", "-auto-approve")
	if len(directors["d1"].store.Desired().VRRPInstances) > 0 {
		t.Error("d1 still has the instance")
	}
}
