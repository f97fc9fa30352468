package keepalived

import (
	"net/netip"
	"slices"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// route is a line of virtual_routes.
type route struct {
	spec.VirtualRoute
	// tracked is set if the instance is in fault while the route's interface is down.
	tracked bool
	at      *statement
}

const addRoute = "add the route to the host's network configuration, and its interface to track_interfaces"

func readRoutes(v *instance, s *statement) {
	for _, one := range s.body {
		if r, ok := readRoute(v, one); ok {
			v.routes = append(v.routes, r)
		}
	}
}

// readRoute reads a route as ip(8) writes it.
func readRoute(v *instance, s *statement) (r route, ok bool) {
	r.at = s
	destination, noTrack := "", false

	for i := 0; i < len(s.words); i++ {
		word, value := s.words[i], s.word(i+1)
		var err error
		switch word {
		case "via", "gw":
			if value == "inet" || value == "inet6" {
				i++
				value = s.word(i + 1)
			}
			r.Via, err = netip.ParseAddr(value)
		case "src":
			r.Source, err = netip.ParseAddr(value)
		case "dev", "oif":
			r.Interface = value
		case "metric", "priority", "preference":
			r.Metric, ok = (bounds{high: maxUnsigned, strict: true}).read(v, s, value)
			if !ok {
				v.todo(s, "omitted, as in keepalived: its metric is invalid")
				return r, false
			}
		case "table":
			r.Table, err = tableOf(value)
		case "to":
			destination = value
		case "scope", "protocol":
			v.note(s, "%s: an agent sets it itself", word)
		case "no_track":
			v.note(s, "no_track: its interface is not tracked")
			noTrack = true
			continue
		case "blackhole", "unreachable", "prohibit", "throw":
			r.Type = spec.RouteType(word)
			continue
		case "onlink":
			r.OnLink = true
			continue
		case "nexthop", "or":
			v.differ(s, "omitted: %s is not supported; %s", word, addRoute)
			return r, false
		default:
			if destination != "" {
				v.differ(s, "omitted: %q is not supported; %s", word, addRoute)
				return r, false
			}
			destination = word
			continue
		}

		if err != nil {
			v.todo(s, "omitted: %s %s cannot be read", word, value)
			return r, false
		}
		i++
	}

	r.tracked = r.Interface != "" && !noTrack
	return r, r.setDestination(v, destination)
}

// tableOf reads a routing table. Unlike keepalived's other numbers, it may be octal or hexadecimal.
func tableOf(text string) (int, error) {
	if text == "main" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 0, 64)
	outOfRange := n < 0 || n > maxUnsigned
	if err == nil && outOfRange {
		err = strconv.ErrRange
	}
	return int(n), err
}

// setDestination reports whether the destination is valid, and of the family of the route's other addresses.
func (r *route) setDestination(v *instance, text string) bool {
	switch text {
	case "default6":
		text = "::/0"
	case "default", "any", "all":
		text = "0.0.0.0/0"
		if r.Via.Is6() || r.Source.Is6() {
			text = "::/0"
		}
	}

	p, err := parsePrefix(v, r.at, text)
	if err != nil {
		v.todo(r.at, "omitted: %s", err)
		return false
	}

	for _, a := range []netip.Addr{r.Via, r.Source} {
		if a.IsValid() && a.Is4() != p.Addr().Is4() {
			v.todo(r.at, "omitted, as in keepalived: it mixes IPv4 and IPv6")
			return false
		}
	}

	r.Destination = p.Masked()
	if r.Destination != p && p.Addr().Is4() {
		v.differ(r.at, "the kernel rejects keepalived's route because of its host bits: an agent adds %s", r.Destination)
	}
	return true
}

// completeRoutes keeps the routes. Without dev, both keepalived and an agent let the kernel find the gateway's interface.
// It is named if the gateway is in the network of a VIP, which the kernel knows only while the instance is active.
func (v *instance) completeRoutes() {
	for _, r := range v.routes {
		if r.Interface == "" && r.Type == "" {
			i := slices.IndexFunc(v.addresses, func(a address) bool { return a.Contains(r.Via) && !r.Via.IsLinkLocalUnicast() })
			switch {
			case !r.Via.IsValid(), r.OnLink, r.Via.Is6() && r.Via.IsLinkLocalUnicast():
				v.differ(r.at, "the kernel rejects keepalived's route, because it has no dev: an agent adds it on %s", v.Interface)
			case i >= 0 && v.addresses[i].on != v.Interface:
				r.Interface = v.addresses[i].on
			}
		}
		v.VirtualRoutes = append(v.VirtualRoutes, r.VirtualRoute)
	}
}
