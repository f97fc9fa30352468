package spec

import (
	"cmp"
	"fmt"
)

// RouteObstacle is why a virtual route cannot be installed.
type RouteObstacle int

// The obstacles.
const (
	RouteRejected RouteObstacle = iota // for a reason that only the error describes
	RouteTaken                         // the host has a route with the same destination, metric and table
	RouteGatewayOffLink
	RouteSourceMissing
	RouteInterfaceDown
)

// RouteError is an observed or foreseen failure to install a virtual route.
type RouteError struct {
	Route    VirtualRoute
	Obstacle RouteObstacle
	// Err is nil if the failure is foreseen.
	Err error
}

func (e *RouteError) Error() string {
	return fmt.Sprintf("add the route to %s: %v", e.Route.Describe(), e.Err)
}

func (e *RouteError) Unwrap() error { return e.Err }

// Warning returns the failure with its remedy.
func (e *RouteError) Warning() Warning {
	cause, fix, inspect := e.explain()
	return Warning{
		Code:    WarningRouteMissing,
		Pointer: "/virtual_routes",
		Message: fmt.Sprintf("the virtual route to %s cannot be installed, because %s", e.Route.Describe(), cause),
	}.InspectWith(fix, inspect)
}

func (e *RouteError) explain() (cause, fix, inspect string) {
	r := e.Route
	ip := FamilyOf(r.Destination.Addr()).IPCommand()
	showRoute := fmt.Sprintf("%s route show %s table %d", ip, r.Destination, r.Table)
	showAddresses := ip + " -brief address"

	switch e.Obstacle {
	case RouteTaken:
		return "the host has its own route with that destination and metric", r.fixTaken(), showRoute
	case RouteGatewayOffLink:
		return "its gateway is not on a connected network", "correct via or interface, or set onlink if the gateway is on that link", showAddresses
	case RouteSourceMissing:
		return "the host lacks its source address " + r.Source.String(), "set source to a VIP of the instance", showAddresses
	case RouteInterfaceDown:
		return r.Interface + " is down or missing", "bring that interface up, or correct the route's interface", "ip -brief link"
	default:
		return fmt.Sprintf("the kernel rejects it (%v)", e.Err), "correct the route in virtual_routes", showRoute
	}
}

// fixTaken makes the virtual route the preferred one. With a higher metric, it would be installed and never used. The host's
// route has to stay, because a backup director needs it.
func (r VirtualRoute) fixTaken() string {
	const defaultMetric6 = 1024

	metric, lowest := r.Metric, 0
	if r.Destination.Addr().Is6() {
		metric, lowest = cmp.Or(metric, defaultMetric6), 1
	}
	if metric > lowest {
		return fmt.Sprintf("set the virtual route's metric to %d", metric-1)
	}
	return "raise the metric of the host's route to 100 in its network configuration, adding the new route before you delete the old one"
}

// Describe identifies the route in a message.
func (r VirtualRoute) Describe() string {
	switch {
	case r.Interface == "":
		return fmt.Sprintf("%s (%s)", r.Destination, r.Type)
	case r.AnyInterface:
		return fmt.Sprintf("%s via %s", r.Destination, r.Via)
	}
	return fmt.Sprintf("%s on %s", r.Destination, r.Interface)
}

// IPCommand returns the ip command with the option for this family.
func (f Family) IPCommand() string {
	if f == IPv6 {
		return "ip -6"
	}
	return "ip -4"
}

// InspectWith returns the warning with a fix that takes an edit, and a command that shows what to edit.
func (w Warning) InspectWith(fix, command string) Warning {
	w.Fix = FixByRunning(fix+"; for details, run", command)
	w.Step = Inspect(fix, command)
	return w
}
