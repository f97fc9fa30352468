package machinetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var vip = netip.MustParsePrefix("192.0.2.100/24")

// Timers must use the monotonic clock. With the wall clock, adverts would be late after a step forward, and stop for an
// hour after a step back.
func TestWallClockStepChangesNoRole(t *testing.T) {
	testmark.Long(t)
	p := fixture.MustPair(t, fixture.Config{})
	directors := map[int]*director.Director{150: p.D1, 100: p.D2} // by priority
	for priority, d := range directors {
		d.MustStart(t)
		d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/web", fmt.Sprintf(
			`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%q]}`, priority, vip))
	}
	d1, d2 := directors[150], directors[100]
	lab.Eventually(t, "d1 has the address alone", func() bool { return holds(t, d1) && !holds(t, d2) })
	before := map[*director.Director]spec.VRRPInstanceStatus{d1: status(t, d1), d2: status(t, d2)}

	for _, step := range []time.Duration{time.Hour, -2 * time.Hour} { // an hour ahead, then an hour behind
		stepClock(t, step)
		sent := status(t, d1).AdvertsSent
		// A backup takes over after fewer intervals.
		lab.Eventually(t, fmt.Sprintf("six adverts were sent after a step of %s", step), func() bool {
			if !holds(t, d1) || holds(t, d2) {
				t.Fatalf("after a step of %s the address is on d1: %t, on d2: %t", step, holds(t, d1), holds(t, d2))
			}
			return status(t, d1).AdvertsSent >= sent+6
		})
	}
	for d, was := range before {
		if is := status(t, d); is.State != was.State || is.BecameActive != was.BecameActive {
			t.Errorf("%s was %+v, and is %+v", d.Host.Name(), was, is)
		}
	}
	// The backup's timer works after the steps, too.
	if err := d1.Kill(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d2 took over", func() bool { return holds(t, d2) })
}

// stepClock moves the guest's wall clock, and moves it back at the end.
func stepClock(t *testing.T, by time.Duration) {
	t.Helper()
	step := func(by time.Duration) error {
		to := unix.NsecToTimeval(time.Now().Add(by).UnixNano())
		return unix.Settimeofday(&to)
	}
	if err := step(by); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := step(-by); err != nil {
			t.Error(err)
		}
	})
}

func holds(t *testing.T, d *director.Director) bool {
	t.Helper()
	addresses, err := d.Host.Addresses()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Contains(addresses, vip)
}

func status(t *testing.T, d *director.Director) spec.VRRPInstanceStatus {
	t.Helper()
	var all struct {
		VRRPInstances map[string]spec.VRRPInstanceStatus `json:"vrrp_instances"`
	}
	response := d.MustCall(t, http.MethodGet, "/v1/status", "")
	if err := json.Unmarshal([]byte(response), &all); err != nil {
		t.Fatal(err)
	}
	s, ok := all.VRRPInstances["web"]
	if !ok {
		t.Fatalf("no status of the instance in %s", response)
	}
	return s
}
