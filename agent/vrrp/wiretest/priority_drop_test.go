package wiretest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// A peer starts with priority 100 and adverts every second, and returns a function that changes its priority.
var peers = map[string]func(*testing.T, *lab.Host) (setPriority func(int)){
	"keepalived": func(t *testing.T, h *lab.Host) func(int) {
		file := filepath.Join(t.TempDir(), "priority")
		set := func(priority int) { must(t, os.WriteFile(file, fmt.Appendln(nil, priority-100), 0o600)) }
		set(100)
		_, err := h.StartKeepalived(t.Context(), fmt.Sprintf(`global_defs {
	vrrp_version 3
}
track_file priority {
	file %s
}
vrrp_instance web {
	interface eth0
	virtual_router_id 51
	priority 100
	virtual_ipaddress {
		%s
	}
	track_file {
		priority
	}
}
`, file, virtual), "--vrrp")
		must(t, err)
		return set
	},
	"FRR": func(t *testing.T, h *lab.Host) func(int) {
		must(t, h.IP(t.Context(), "link add vrrp51 link eth0 address 00:00:5e:00:01:33 type macvlan mode bridge\n"+
			"address add "+virtual+" dev vrrp51\nlink set vrrp51 up"))
		frr, err := h.StartFRR(t.Context(), "interface eth0\n vrrp 51 version 3\n vrrp 51 ip 192.0.2.100\n", "vrrpd")
		must(t, err)
		return func(priority int) {
			_, err := frr.Run(t.Context(), "vrrpd", "configure terminal", "interface eth0", fmt.Sprint("vrrp 51 priority ", priority))
			must(t, err)
		}
	},
}

// Both sides lose priority in turn. The director skips its timer, and the peer may wait for its own.
func TestPriorityDropMovesTheVIPOnceWithOtherRouters(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	const ours, theirs = "192.0.2.11", "192.0.2.12"
	for name, start := range peers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			wire := startCapture(t, n)
			d := startDirector(t, n.Host(t, "d1", ours+"/24"))
			wantActive := func(active, backup string, state spec.InstanceState) {
				t.Helper()
				wire.await(t, "an advert of "+active, wire.mark(), advertFrom(active, anyAdvert))
				lab.Eventually(t, "the director is "+string(state), func() bool { return d.is(state) })
				mark := wire.mark()
				lab.Eventually(t, active+" stays active", func() bool { return len(wire.since(mark, advertFrom(active, anyAdvert))) > 4 })
				if got := len(wire.since(mark, advertFrom(backup, anyAdvert))); got > 1 { // one may have been in flight
					t.Errorf("%s sent %d adverts while %s was active", backup, got, active)
				}
			}
			v := steady(150)
			v.TrackScripts, v.ChecksumCompatibility = map[string]spec.Track{"proxy": {Weight: -60}}, spec.ChecksumRFC5798
			d.call(request{Verdicts: map[string]bool{"proxy": true}})
			d.set(web(v))
			setPriority := start(t, n.Host(t, "peer", theirs+"/24"))
			wantActive(ours, theirs, spec.InstanceActive)

			d.call(request{Verdicts: map[string]bool{"proxy": false}})
			wantActive(theirs, ours, spec.InstanceBackup)

			mark := wire.mark()
			setPriority(50)
			wantActive(ours, theirs, spec.InstanceActive)
			if got := len(wire.since(mark, advertFrom(theirs, func(message []byte) bool { return message[2] == 50 }))); got > 2 {
				t.Errorf("the director waited for %d adverts with a lower priority", got)
			}
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
