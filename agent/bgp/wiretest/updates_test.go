package wiretest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// updatesFrom returns the number of UPDATE messages that the router has received from a neighbor.
func (r *router) updatesFrom(neighbor string) int {
	r.t.Helper()
	output, err := r.frr.Run(r.t.Context(), "bgpd", "show bgp neighbors "+neighbor+" json")
	if err != nil {
		r.t.Fatal(err)
	}
	var neighbors map[string]struct{ MessageStats struct{ UpdatesRecv int } }
	if err := json.Unmarshal([]byte(output), &neighbors); err != nil {
		r.t.Fatalf("%v: %s", err, output)
	}
	return neighbors[neighbor].MessageStats.UpdatesRecv
}

// Each address has its own community, so that two routes never share an UPDATE.
func TestChangeOfOneAddressSendsOneUpdate(t *testing.T) {
	t.Parallel()
	const count, director = 20, "192.0.2.11"
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
`)
	d := startDirector(t, n.Host(t, "d1", director+"/24"), `{"peers":{
		"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65001},
		"absent":{"address":"192.0.2.2","remote_as":65000,"local_as":65001}}}`)
	addresses := make([]string, 0, count)
	set := func(i int, peer string) {
		t.Helper()
		vip := fmt.Sprintf("203.0.113.%d", i+1)
		addresses = addresses[:max(len(addresses), i+1)]
		addresses[i] = fmt.Sprintf(`"a%d":{"addresses":[%q],"peers":[%q],"communities":["65000:%[1]d"]}`, i, vip, peer)
		d.call(`{"addresses":{` + strings.Join(addresses, ",") + `}}`)
		if peer == "router" {
			r.awaitPaths(vip, fmt.Sprintf("*%s 65001 65000:%d", director, i))
		} else {
			r.awaitPaths(vip)
		}
	}
	set(0, "router") // and the session starts
	for _, step := range []struct{ name, peer string }{{"add", "router"}, {"move away", "absent"}, {"move back", "router"}} {
		before := r.updatesFrom(director)
		for i := 1; i < count; i++ {
			set(i, step.peer)
		}
		if got := r.updatesFrom(director) - before; got != count-1 {
			t.Errorf("%s %d addresses one by one: %d updates", step.name, count-1, got)
		}
	}
}
