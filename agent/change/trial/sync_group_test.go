package trial

import (
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const inGateway = `"sync_group":"gateway"`

func inApply(id string) func(*Write) { return func(w *Write) { w.By.Replan = id } }

// No member has a tracker or a virtual server.
func TestNewMemberTakesNoHeldVIPDown(t *testing.T) {
	const ok, rejected = "runs 1 2", `rejected: "lan" would lose its VIPs`
	const onDown, untracked, tracksDown = `"interface":"down"`, `"track_primary_interface":false`, `"track_interfaces":{"down":{}}`
	const ipv6 = `"virtual_addresses":["fe80::1/64"]`
	lan := st.Instance("lan", 102, inGateway)
	added := func(options ...string) spec.Change { return st.Instance("new", 101, append(options, inGateway)...) }
	scenarios{
		"ready": {with(lan), write(added(), ok)},
		"link down": {
			with(lan),
			write(added(onDown), rejected, dryRun),
			write(added(onDown), rejected, trackersMayFail),
			write(added(onDown), ok, unverified),
		},
		"no address": {
			with(lan),
			write(added(ipv6), rejected),
			write(added(ipv6, untracked), rejected),
		},
		"untracked link": {with(lan), write(added(onDown, untracked), ok)},
		"VIP on another link": {
			with(lan),
			write(added(`"address_options":{"192.0.2.101/24":{"interface":"down"}}`), rejected),
		},
		"tracked interface": {with(lan), write(added(tracksDown), rejected)},
		"failing script":    {with(lan, script("false")), write(added(tracksScript), rejected)},
		"weighted script": {
			with(lan, script("false")),
			write(added(`"track_scripts":{"s":{"weight":-5,"proves_service":true}}`), ok),
		},
		"instance in fault": {
			with(lan, st.Instance("fault", 101, onDown)),
			write(st.Instance("fault", 101, onDown, inGateway), rejected),
		},
		"outside the group": {with(lan), write(st.Instance("new", 101, onDown), ok)},
		"link down on a backup": {
			with(st.Instance("hearsActive", 102, inGateway)),
			write(added(onDown), "rejected: no carrier"),
		},
		"tracker on a backup": {
			with(st.Instance("hearsActive", 102, inGateway)),
			write(added(tracksDown), ok),
		},
		"no router is active": {with(st.Instance("backup", 102, inGateway)), write(added(onDown), ok)},
		"group in fault":      {with(st.Instance("fault", 102, inGateway)), write(added(onDown), ok)},
		"several VIPs before their service": {
			with(script("false")),
			write(lan, ok, inApply("first")),
			write(st.Instance("wan", 103, inGateway), ok, inApply("first")),
			write(added(tracksScript), ok, inApply("first")),
		},
		"member that the apply only updates": {
			with(lan, script("false")),
			write(lan, ok, inApply("first")),
			write(added(tracksScript), rejected, inApply("first")),
		},
		"VIPs before their service": {
			with(script("false")),
			write(lan, ok, inApply("first")),
			write(added(tracksScript), rejected, inApply("second")),
			write(added(tracksScript), ok, inApply("first")),
		},
	}.run(t)
}

// A gateway gets its sync group together with its second network.
func TestConcurrentWritesFormNoGroupThatIsInFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDirector()
		joins := st.Instance("vi", 100, inGateway)
		admission, err := d.Admit(t.Context(), Write{Kind: joins.Kind, Key: joins.Key, Verify: true,
			Preview: func(before spec.Desired) (spec.Desired, error) { return before.With(joins) }})
		if err != nil {
			t.Fatal(err)
		}

		broken := make(chan error)
		go func() { broken <- d.write(t.Context(), st.Instance("new", 101, inGateway, `"interface":"down"`)) }()
		synctest.Wait()
		with(joins)(t, d)
		if admission.Done != nil {
			admission.Done()
		}

		d.expect(t, <-broken, `rejected: "vi" would lose its VIPs`)
	})
}
