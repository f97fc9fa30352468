package main

import (
	"context"
	"fmt"
	"net/http"
)

// protection is the set of checks that each virtual router tracks.
type protection int

const (
	// maintenanceFile is a tracked file, the cheapest check that both programs have built in. All routers share it.
	maintenanceFile protection = iota
	noChecks
	// proxyChecks are those of the tutorial. They need bootProxyHosts.
	proxyChecks
)

// instanceFields returns what the checks add to the request body of a virtual router.
func (p protection) instanceFields() string {
	return map[protection]string{maintenanceFile: `,"track_scripts":{"maintenance":{"weight":-60}}`, proxyChecks: protectedInstance}[p]
}

// putChecks creates the check scripts that the virtual routers track.
func (a *agent) putChecks(ctx context.Context) error {
	switch a.routers.protection {
	case maintenanceFile:
		return a.call(ctx, http.MethodPut, "/v1/check-scripts/maintenance", fmt.Sprintf(`{"file":%q}`, a.trackedFile))
	case proxyChecks:
		return a.putProxyChecks(ctx)
	default:
		return nil
	}
}

// checks returns the blocks that define keepalived's checks, and the part of a vrrp_instance that tracks them.
func (k *keepalived) checks() (blocks, tracking string) {
	switch k.routers.protection {
	case maintenanceFile:
		return fmt.Sprintf("track_file maintenance {\n\tfile %q\n\tweight -60\n}\n", k.trackedFile), "\ttrack_file {\n\t\tmaintenance\n\t}\n"
	case proxyChecks:
		return proxyScripts, trackProxyScripts
	default:
		return "", ""
	}
}
