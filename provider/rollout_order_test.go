package provider

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// routeTrafficTo gives all directors an instance with the address of the tested service, and makes it active on one of
// them.
func routeTrafficTo(o objectCase, active *testDirector, all ...*testDirector) {
	name := o.key
	if o.kind != spec.KindVRRPInstance {
		name = "carrier"
		v := spec.DefaultVRRPInstance()
		v.VirtualRouterID, v.Interface, v.VirtualAddresses = 7, "eth0", prefixesOf("192.0.2.9/24")
		v.ExcludedAddresses = []spec.ExcludedAddress{{Address: prefixesOf("192.0.2.100/24")[0]}}
		for _, d := range all {
			d.change(spec.KindVRRPInstance, name, v)
		}
	}
	for _, d := range all {
		d.setState(name, spec.InstanceBackup)
	}
	if active != nil {
		active.setState(name, spec.InstanceActive)
	}
}

// writeOrder returns the names of the directors that were written to, in order.
func writeOrder(t *testing.T, j *requestLog) (order []string) {
	t.Helper()
	for _, request := range j.takeWrites() {
		director, what, _ := strings.Cut(request, " ")
		if !strings.HasPrefix(what, "PUT ") {
			t.Errorf("a request that is no change of the object: %s", request)
		}
		order = append(order, director)
	}
	return order
}

// hasBackups reports whether some directors carry an object's traffic, and others do not.
func hasBackups(k spec.Kind) bool {
	switch k {
	case spec.KindCheckScript: // carries no traffic, so all directors are changed concurrently
		return false
	case spec.KindBGPPeer, spec.KindAnycastAddress: // all directors serve at the same time: see anycast_test.go
		return false
	default:
		return true
	}
}

func TestBackupIsChangedFirst(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
		step := func(config string, active *testDirector, want []string) resource.TestStep {
			return resource.TestStep{
				PreConfig:        func() { routeTrafficTo(o, active, d1, d2); d1.log.takeWrites() },
				Config:           config,
				ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionUpdate)),
				Check: func(*terraform.State) error {
					if !hasBackups(o.kind) {
						return nil
					}
					if o.kind == spec.KindVRRPInstance {
						want = append(want, want[0]) // the end of its hold: see vrrp_rollout_test.go
					}
					if diff := cmp.Diff(want, writeOrder(t, d1.log)); diff != "" {
						return fmt.Errorf("the order of writes (-want +got):\n%s", diff)
					}
					return nil
				},
			}
		}
		runSteps(t,
			resource.TestStep{Config: block + o.config},
			step(update, d1, []string{"d2", "d1"}),
			step(block+o.config, d2, []string{"d1", "d2"}),
			step(update, nil, []string{"d1", "d2"}),
		)
	})
}

func TestInstanceIsDeletedOnTheActiveDirectorLast(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	d1, d2 := directors["d1"], directors["d2"]
	block := providerBlock(directors)

	// The backup is slow, so that a parallel delete would reach the active director first.
	slowBackup := func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete && r.URL.Path == "/v1/vrrp-instances/web" {
			time.Sleep(200 * time.Millisecond)
			if len(d1.store.Desired().VRRPInstances) == 0 {
				t.Error("d1 has resigned while d2 can still take over")
			}
		}
		return false
	}

	runSteps(t,
		resource.TestStep{Config: block + `resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}`},
		resource.TestStep{
			PreConfig: func() {
				d1.setState("web", spec.InstanceActive)
				d2.setState("web", spec.InstanceBackup)
				d2.setFault(slowBackup)
			},
			Config: block,
		},
	)
}

func TestActiveDirectorIsNotTouchedWhenTheBackupFails(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		if !hasBackups(o.kind) {
			return
		}
		update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
		rejecting := func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodGet || r.URL.Query().Get("dry_run") == "true" {
				return false
			}
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusInternalServerError)
			_, _ = w.Write(
				[]byte(
					`{"type":"about:blank","title":"Internal Server Error","status":500,"detail":"the disk is full"}`))
			return true
		}
		runSteps(t,
			resource.TestStep{Config: block + o.config},
			resource.TestStep{
				PreConfig: func() { routeTrafficTo(o, d1, d1, d2); d2.setFault(rejecting); d1.log.takeWrites() },
				Config:    update, ExpectError: errorWith("On d2: the disk is full"),
			},
			resource.TestStep{
				PreConfig: func() {
					want := []string{"d2 PUT "}
					if o.isUndone() {
						want = append(want, "d2 POST /v1/undo")
					}
					if got := d1.log.takeWrites(); !slices.EqualFunc(got, want, strings.HasPrefix) {
						t.Errorf("the writes are %q, want %q", got, want)
					}
					d2.setFault(nil)
				},
				Config: update, ConfigPlanChecks: planChecks(
					plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionUpdate),
					valueBeforePlan{o.address, []string{"director_status", "d1", "state"}, placement.InSync},
					valueBeforePlan{o.address, []string{"director_status", "d2", "state"}, placement.InSync},
				),
			},
			resource.TestStep{Config: update, ConfigPlanChecks: noChanges()},
		)
	})
}
