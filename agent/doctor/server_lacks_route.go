package doctor

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/forwarding"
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

func findServerLacksRoute(_ context.Context, d *Director) (spec.Warnings, error) {
	serverProbes, err := d.serverProbes()
	return forwarding.RouteProblems(serverProbes), err
}
