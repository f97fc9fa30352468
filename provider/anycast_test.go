package provider

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const anycastConfig = `
resource "lvs_bgp_peer" "router" {
  name             = "router"
  address          = "192.0.2.1"
  remote_as        = 65000
  local_as         = 65001
  bfd              = {}
  graceful_restart = "30s"
  source_addresses = { d2 = "192.0.2.12" }
}

resource "lvs_anycast_address" "web" {
  name        = "web"
  addresses   = ["203.0.113.100"]
  peers       = [lvs_bgp_peer.router.name]
  communities = ["65000:100"]
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = lvs_anycast_address.web.addresses[0]
  port              = 80
  scheduler         = "mh"
  scheduler_flags   = ["mh-fallback"]
  forwarding_method = "dr"
}

resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  directors      = lvs_virtual_server.web.directors
  address        = "192.0.2.21"
  port           = 80
}
`

// take returns all requests since the last call.
func (j *requestLog) take() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	requests := j.requests
	j.requests = nil
	return requests
}

// A change that resets sessions is applied to one director at a time, waiting for each to announce again.
func TestSessionsAreChangedOneAfterAnother(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	config := providerBlock(directors) + anycastConfig
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{Config: config, ConfigPlanChecks: noChanges()},
		resource.TestStep{
			ResourceName: "lvs_bgp_peer.router", ImportState: true, ImportStateId: "router", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
		resource.TestStep{
			PreConfig: func() { directors["d1"].log.take() },
			Config:    strings.Replace(config, `"30s"`, `"40s"`, 1),
		},
	)
	var order []string
	for _, request := range directors["d1"].log.take() {
		name, rest, _ := strings.Cut(request, " ")
		switch {
		case strings.HasPrefix(rest, "PUT /v1/bgp-peers/router") && !strings.Contains(rest, "dry_run"):
			order = append(order, name)
		case rest == "GET /v1/anycast-addresses/web" && len(order) > 0 && order[len(order)-1] == name:
			order = append(order, name+" announces")
		}
	}
	if want := []string{"d1", "d1 announces", "d2", "d2 announces", "d3", "d3 announces"}; !slices.Equal(order, want) {
		t.Errorf("the order was %q, want %q", order, want)
	}
}

func TestServiceThatDirectorsWouldDisagreeAboutIsRejectedAtPlan(t *testing.T) {
	t.Parallel()
	config := providerBlock(newDirectors(t, "d1", "d2")) + strings.Replace(anycastConfig, `"dr"`, `"nat"`, 1)
	wantRejection(t, config, `another director may receive the next packet of a connection to anycast address "web", and could not`)
}

// A director that joins has no address yet, and the others keep announcing theirs.
func TestDirectorJoinsAClusterWithAnAnycastAddress(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	config := providerBlock(directors) + anycastConfig
	three := strings.NewReplacer(`name             = "router"`, `name = "router"
  directors = ["d1", "d2"]`, `name        = "web"`, `name = "web"
  directors = ["d1", "d2"]`, `name              = "web"`, `name = "web"
  directors = ["d1", "d2"]`).Replace(config)
	runSteps(t, resource.TestStep{Config: three}, resource.TestStep{Config: config})
}

// Sessions are not changed on the last director that routers send to, nor on the next one before the first is back.
func TestChangeTakesNoAnycastAddressOffTheNetwork(t *testing.T) {
	t.Parallel()
	impatient := func(p *lvsProvider) { p.announceTimeout = time.Nanosecond }
	for name, tt := range map[string]struct {
		before  func(directors map[string]*testDirector)
		want    string
		changed []string
	}{
		"the last one that announces": {func(directors map[string]*testDirector) {
			directors["d2"].setAnycast(spec.AnycastNoPeer)
		}, `director d1 is the last one that announces anycast address "web"`, []string{"d2"}},
		"one that does not announce again": {func(directors map[string]*testDirector) {
			directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut && r.URL.Query().Get("dry_run") == "" {
					directors["d1"].setAnycast(spec.AnycastWithdrawn)
				}
				return false
			})
		}, `director d1 was changed and no longer announces anycast address "web"`, []string{"d1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			config := providerBlock(directors) + anycastConfig
			runCase(t, impatient, []resource.TestStep{
				{Config: config},
				{PreConfig: func() { tt.before(directors); directors["d1"].log.take() }, Config: strings.Replace(config, `"30s"`, `"40s"`, 1), ExpectError: errorWith(tt.want)},
			})
			var changed []string
			for _, request := range directors["d1"].log.take() {
				if name, rest, _ := strings.Cut(request, " "); strings.HasPrefix(rest, "PUT") && !strings.Contains(rest, "dry_run") {
					changed = append(changed, name)
				}
			}
			if !slices.Equal(changed, tt.changed) {
				t.Errorf("%v have the change, want %v", changed, tt.changed)
			}
		})
	}
}

func TestNamesOfAnycastObjectsChangeInPlace(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + anycastConfig
	renamed := strings.NewReplacer(`name             = "router"`, `name = "uplink"`, `name        = "web"`, `name = "front"`).Replace(config)
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{
			PreConfig: func() { directors["d1"].log.take() }, Config: renamed,
			ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction("lvs_bgp_peer.router", plancheck.ResourceActionUpdate),
				plancheck.ExpectResourceAction("lvs_anycast_address.web", plancheck.ResourceActionUpdate)),
			PostApplyFunc: func() {
				for _, request := range directors["d1"].log.take() {
					if strings.Contains(request, "DELETE") {
						t.Errorf("something was deleted: %s", request)
					}
				}
				for name, d := range directors {
					if is := d.store.Desired().AnycastAddresses["front"]; !slices.Equal(is.Peers, []string{"uplink"}) {
						t.Errorf("%s announces to %v", name, is.Peers)
					}
				}
			},
		},
		resource.TestStep{Config: renamed, ConfigPlanChecks: noChanges()},
		// Written as text, a name would be left behind.
		resource.TestStep{
			Config:      strings.NewReplacer(`"uplink"`, `"other"`, "[lvs_bgp_peer.router.name]", `["uplink"]`).Replace(renamed),
			ExpectError: errorWith(`use lvs_bgp_peer.….name`),
		},
	)
}
