package doctor

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func serverLacksRoute() Cause {
	return Cause{
		Name:    "server_lacks_route",
		Symptom: "With `nat`, all checks pass but connections hang: a real server's responses do not return through the active director",
		Remedy:  "On the real server, route client traffic through a VIP of the directors: `ip route replace default via 10.0.0.1`",
		find:    findServerLacksRoute,
	}
}

func findServerLacksRoute(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	serverProbes, err := d.serverProbes()
	for _, a := range serverProbes {
		if w, found := routeProblem(a); found {
			all = append(all, w)
		}
	}
	return all, err
}

// routeProblem explains why the responses of a nat server do not arrive, if the probe shows that.
func routeProblem(a serverProbe) (_ spec.Warning, found bool) {
	w := spec.Warning{Object: spec.KindRealServer.Named(a.key.String()), Reason: spec.ReasonNoReturnRoute}

	switch {
	case a.method != spec.NAT || !a.sent || a.Answered:
		return spec.Warning{}, false
	case a.translated:
		w.Message = fmt.Sprintf("its responses to the source NAT address %s do not reach this director", a.clients[0])
		w.Fix = "route that address to the directors, or set source_nat.address to a VIP that the server can reach"
	default:
		w.Message = fmt.Sprintf("its responses to clients such as %s do not return through this director, which nat requires", a.clients[0])
		w.Fix = "on the server, route client traffic through a VIP of the directors, and make the route persistent; or set source_nat"
	}
	return w, true
}
