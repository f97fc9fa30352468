package provider

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestDestroyWaitsUntilAServersConnectionsHaveClosed(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + servedPair
	service := config[:strings.Index(config, `resource "lvs_real_server"`)]
	impatient := strings.Replace(config, `address        = "192.0.2.21"`, `address = "192.0.2.21"
  timeouts = { delete = "6s" }`, 1)
	d1, d2 := directors["d1"], directors["d2"]
	var began time.Time
	runSteps(t,
		resource.TestStep{Config: impatient},
		resource.TestStep{
			PreConfig: func() { d2.busy.Store(true) },
			Config:    service,
			ExpectError: errorWith(
				`real server "web/192.0.2.21:80" still exists after 6s (1 connection left, to be cut at `),
		},
		resource.TestStep{
			PreConfig: func() {
				if n := d1.store.Desired().Drains.Count(); n != 0 {
					t.Errorf("%d drains on the director that is not busy", n)
				}
				began = time.Now()
				time.AfterFunc(3*time.Second, func() { d2.busy.Store(false) })
			},
			Config: service,
		},
		resource.TestStep{
			PreConfig: func() {
				if n := d2.store.Desired().Drains.Count(); n != 0 || time.Since(began) < 3*time.Second {
					t.Errorf("the destroy ended after %s with %d drains", time.Since(began), n)
				}
			},
			Config: service, ConfigPlanChecks: noChanges(),
		},
	)
}

func TestDrainTimeoutIsSetChangedAndImported(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	var steps []resource.TestStep
	for _, test := range []struct{ service, server string }{{"", ""}, {"5m", "90s"}, {"0s", "0s"}, {"", "1m"}} {
		config := block + servedPair
		if test.service != "" {
			config = strings.Replace(config, `"dr"`, `"dr"
  slow_start    = "`+test.service+`"
  drain_timeout = "`+test.service+`"`, 1)
		}
		if test.server != "" {
			config = strings.Replace(config, `"192.0.2.21"`, `"192.0.2.21"
  slow_start    = "`+test.server+`"
  drain_timeout = "`+test.server+`"`, 1)
		}
		steps = append(steps, resource.TestStep{Config: config},
			resource.TestStep{
				ResourceName: "lvs_real_server.test", ImportState: true, ImportStateId: "web/192.0.2.21:80",
				ImportStateVerify:                    true,
				ImportStateVerifyIdentifierAttribute: "address",
				ImportStateVerifyIgnore:              []string{"drain_timeout", "slow_start"}, // 90s and 1m30s are one
			})
	}
	runSteps(t, steps...)
}

// Maintenance belongs to the operator. It is no drift for a plan to repair.
func TestServerInMaintenanceNeedsNoChange(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + servedPair
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{
			PreConfig: func() {
				directors["d1"].change(spec.KindDrain, "web/192.0.2.21:80", spec.Drain{Since: time.Now()})
			},
			Config: config, ConfigPlanChecks: planChecks(plancheck.ExpectEmptyPlan()),
		},
	)
	if directors["d1"].store.Desired().Drains.Count() != 0 {
		t.Error("the server is gone, and still rests")
	}
}

func TestDestroyEndsADrainOnlyIfNoDirectorHasTheVIP(t *testing.T) {
	t.Parallel()
	var (
		present  = spec.VirtualServerState{}
		missing  = spec.VirtualServerState{AddressMissing: true}
		released = spec.VirtualServerState{AddressMissing: true, AddressReleased: true}
	)
	for name, test := range map[string]struct {
		d1, d2 spec.VirtualServerState
		ends   bool
	}{
		"the VIP is destroyed":                   {released, released, true},
		"keepalived is starting on one director": {released, missing, false},
		"the other director has the VIP":         {released, present, false},
		"keepalived is in a failover":            {missing, missing, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := terraformWorkspace(t, "", providerBlock(directors))
			config := strings.Replace(serviceWithServer, `virtual_server =`, "timeouts = { delete = \"4s\" }\nvirtual_server =", 1)
			w.write(t, "main.tf", config)
			w.must(t, "apply", "-auto-approve")

			for name, state := range map[string]spec.VirtualServerState{"d1": test.d1, "d2": test.d2} {
				directors[name].busy.Store(true)
				directors[name].report(func(s *spec.Status) {
					if web, exists := s.VirtualServers["web"]; exists {
						web.AddressMissing, web.AddressReleased = state.AddressMissing, state.AddressReleased
						s.VirtualServers["web"] = web
					}
				})
			}

			output, code := w.terraform(t, "destroy", "-auto-approve")
			for name, d := range directors {
				if ended := d.store.Desired().Drains.Count() == 0; ended != test.ends || (code == 0) != test.ends {
					t.Errorf("the drain on %s has ended: %t, and the destroy exits with %d:\n%s", name, ended, code, output)
				}
			}
		})
	}
}
