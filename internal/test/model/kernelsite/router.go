package kernelsite

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
)

// BIRD writes to learnedTable, and each change reaches the main table model.RouterLag later.
const learnedTable = 100

type router struct {
	host   *lab.Host
	bird   *lab.BIRD
	routes *netlink.Handle
}

// addRouters adds two routers and spreads the client's connections over them. Neither backs up the other.
func (s *site) addRouters(ctx context.Context) error {
	for i, number := range []byte{50, 60} {
		host, err := s.AddHost(fmt.Sprintf("r%d", i+1), number)
		if err != nil {
			return err
		}
		r := &router{host: host}
		if err := r.start(ctx, number); err != nil {
			return err
		}
		s.routers = append(s.routers, r)
	}
	return errors.Join(hashByConnection(s.Client),
		s.Client.IP(ctx, "route add 203.0.113.0/24 nexthop via 192.0.2.50 nexthop via 192.0.2.60"))
}

// hashByConnection selects ECMP by addresses and ports.
func hashByConnection(h *lab.Host) error {
	return h.SetSysctl("net.ipv4.fib_multipath_hash_policy", "1")
}

func (r *router) start(ctx context.Context, number byte) error {
	err := errors.Join(hashByConnection(r.host), r.host.SetSysctl("net.ipv4.ip_forward", "1"),
		r.host.SetSysctl("net.ipv4.conf.all.send_redirects", "0"), r.host.SetSysctl("net.ipv4.conf.eth0.send_redirects", "0"))
	for i := 1; i < len(model.Peerings); i++ {
		err = errors.Join(err, r.host.AddAddress(netip.PrefixFrom(model.HostAddress(number+byte(i)), 24)))
	}
	err = errors.Join(err, r.host.AddAddress(netip.PrefixFrom(linkLocal(number), 64)))
	updates := make(chan netlink.RouteUpdate)
	err = errors.Join(err, r.host.Do(func() (err error) {
		r.routes, err = netlink.NewHandle(unix.NETLINK_ROUTE)
		return errors.Join(err, netlink.RouteSubscribe(updates, ctx.Done()))
	}))
	if err != nil {
		return err
	}
	go r.installLate(updates)
	r.bird, err = r.host.StartBIRD(ctx, birdConfig(number))
	return err
}

// installLate copies each change of learnedTable to the main table after the lag, in order.
func (r *router) installLate(updates <-chan netlink.RouteUpdate) {
	queue := make(chan func(), 1024)
	defer close(queue)
	go func() {
		for install := range queue {
			install()
		}
	}()
	for u := range updates {
		if u.Table != learnedTable {
			continue
		}
		due, route := time.Now().Add(model.RouterLag), &netlink.Route{Dst: u.Dst, Gw: u.Gw, MultiPath: u.MultiPath}
		queue <- func() {
			time.Sleep(time.Until(due))
			// A failure shows up as a wrong result of NextHops.
			if u.Type == unix.RTM_NEWROUTE {
				_ = r.routes.RouteReplace(route)
			} else {
				_ = r.routes.RouteDel(&netlink.Route{Dst: u.Dst})
			}
		}
	}
}

func linkLocal(number byte) netip.Addr { return netip.MustParseAddr(fmt.Sprintf("fe80::%d", number)) }

var onOff = map[bool]string{true: "on", false: "off"}

func birdConfig(number byte) string {
	var text strings.Builder
	fmt.Fprintf(&text, `router id %s;
		protocol device { }
		protocol kernel { kernel table %d; merge paths on; ipv4 { export all; }; }
		protocol bfd { interface "*" { interval 1 s; multiplier 5; }; }
		template bgp director { passive on; strict bind on; error wait time 1, 1; ipv4 { import all; export none; }; }
		protocol bgp { local %s as 65000; neighbor range fe80::/64 as 65001; interface "eth0"; error wait time 1, 1; ipv6 { import all; export none; }; }
		`, model.HostAddress(number), learnedTable, linkLocal(number))
	for i, p := range model.Peerings {
		options := fmt.Sprintf("bfd %s; ttl security %s;", onOff[p.BFD], onOff[p.TTLSecurity])
		if p.Password != "" {
			options += fmt.Sprintf(" password %q;", p.Password)
		}
		for _, neighbor := range []byte{11, 12, 13, 111} {
			// BIRD allows one session per neighbor address and port. It never connects, so the port is otherwise unused.
			fmt.Fprintf(&text, "protocol bgp from director { local %s as %d; neighbor %s port %d as %d; %s }\n",
				model.HostAddress(number+byte(i)), p.RouterAS, model.HostAddress(neighbor), 179+i, p.DirectorAS, options)
		}
	}
	return text.String()
}

func (r *router) HasSession(ctx context.Context, routerID string) (bool, error) {
	sessions, err := r.bird.Run(ctx, "show protocols all")
	return strings.Contains(sessions, " "+routerID+"\n"), err
}

func (r *router) NextHops(vip netip.Addr) (names []string, err error) {
	routes, err := r.routes.RouteList(nil, netlink.FAMILY_V4)
	for _, route := range routes {
		for _, hop := range append(route.MultiPath, &netlink.NexthopInfo{Gw: route.Gw}) {
			if hop.Gw != nil && route.Dst.IP.Equal(vip.AsSlice()) {
				names = append(names, fmt.Sprintf("d%d", hop.Gw.To4()[3]%10))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}
