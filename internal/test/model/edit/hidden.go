package edit

import (
	"regexp"
	"slices"
)

// The paths of values that a plan needs to relate resources to each other.
var (
	namePaths      = regexp.MustCompile(`^\w+\.\w+\.(name|virtual_server)$`)
	serverKeyPaths = regexp.MustCompile(`^local\.port$|^real_server\.web(\.for_each\.\w+)?(\.(virtual_server|address|port))?$`)
	servicePaths   = regexp.MustCompile(`^local\.|^anycast_address\.web\.addresses|^virtual_server\.web\.(address|port|protocol|firewall_mark|directors)`)
	routerPaths    = regexp.MustCompile(`^local\.vip|^vrrp_instance\.web\.(virtual_router_id|interface|virtual_addresses|members)`)
	vipPaths       = regexp.MustCompile(`^vrrp_instance\.\w+\.(virtual_addresses|members$)`)
)

func (s Step) hides(paths *regexp.Regexp) bool {
	return slices.ContainsFunc(s.Sources, func(source Source) bool { return source.Kind == Unknown && paths.MatchString(source.Path) })
}

// HidesKey reports whether the plan of a configuration cannot tell which object one of its resources manages.
func (s Step) HidesKey(c Config) bool {
	return s.hides(namePaths) || !c.grouped() && s.hides(serverKeyPaths)
}

// HidesRename reports whether the plan cannot tell that an object with a new name is the same one.
func (s Step) HidesRename(t Transition) bool {
	renames := func(resource string) bool { return t.Prepared.get(resource+".name") != t.Edited.get(resource+".name") }
	return renames(service) && s.hides(servicePaths) || renames(instance) && s.hides(routerPaths)
}

// HidesVIPs reports whether the plan cannot tell which VIPs an instance has on a director.
func (s Step) HidesVIPs() bool { return s.hides(vipPaths) }

// DelaysWrites reports whether the apply waits for a source.
func (s Step) DelaysWrites() bool {
	return slices.ContainsFunc(s.Sources, func(source Source) bool { return source.Kind == Unknown && source.Takes > 0 })
}
