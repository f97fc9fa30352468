package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func serverLacksAddress() Cause {
	return Cause{
		Name:    "server_lacks_address",
		Symptom: "With `dr` or `tunnel`, all checks pass but some connections hang: a real server does not accept packets for the VIP",
		Remedy: "On the real server, set `arp_ignore = 1` and `arp_announce = 2`, then run `ip address add 192.0.2.100/32 dev " +
			"lo`. For a tunnel, bring its interface up and set `rp_filter = 0`",
		find: findServerLacksAddress,
	}
}

func findServerLacksAddress(_ context.Context, d *Director) (spec.Warnings, error) {
	serverProbes, err := d.serverProbes()
	if err != nil {
		return nil, err
	}

	all := d.forwarder().VIPProblems(serverProbes)

	var silent []string
	for _, a := range serverProbes {
		if a.Method != spec.NAT && !a.Alive {
			silent = append(silent, a.Key.String())
		}
	}
	if silent != nil {
		return all, fmt.Errorf("%s: no TCP response on the server's own address, so probing the VIP is inconclusive",
			strings.Join(silent, ", "))
	}
	return all, nil
}
