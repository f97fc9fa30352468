package main

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"strconv"

	"github.com/vishvananda/netns"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// pool is one service with n servers.
func pool(n int) ipvs.Table {
	service := ipvs.Service{Options: ipvs.Options{Scheduler: "rr"}, Destinations: map[netip.AddrPort]ipvs.Destination{}}
	for i := range n {
		service.Destinations[poolServer(i)] = ipvs.Destination{Forwarding: ipvs.NAT, Weight: 1}
	}
	return ipvs.Table{ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80")): service}
}

// pools is a table of n services with servers each.
func pools(n, servers int) ipvs.Table {
	t := services(n, 0)
	i := 0
	for _, service := range t {
		for range servers {
			service.Destinations[poolServer(i)] = ipvs.Destination{Forwarding: ipvs.NAT, Weight: 1}
			i++
		}
	}
	return t
}

// The servers are on a few ports, because no listener's queue holds connections to all of them.
const firstPoolPort, poolPorts = 8080, 8

// poolServer returns the address of a server on the loopback interface.
func poolServer(i int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 1, byte(i >> 8), byte(i)}), uint16(firstPoolPort+i%poolPorts))
}

// servePool accepts connections for all servers until stop is called.
func (n namespace) servePool() (stop func() error, err error) {
	var all []net.Listener
	stop = func() (err error) {
		for _, l := range all {
			err = errors.Join(err, l.Close())
		}
		return err
	}
	for port := range poolPorts {
		l, err := n.listen(":" + strconv.Itoa(firstPoolPort+port))
		if err != nil {
			return nil, errors.Join(err, stop())
		}
		all = append(all, l)
		go accept(l)
	}
	return stop, nil
}

// listen opens a listener in the namespace. The thread that enters the namespace exits with the goroutine.
func (n namespace) listen(address string) (l net.Listener, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		inside, failure := netns.GetFromName(string(n))
		if err = failure; err != nil {
			return
		}
		defer func() { _ = inside.Close() }()
		if err = netns.Set(inside); err == nil {
			l, err = net.Listen("tcp", address)
		}
	}()
	<-done
	return l, err
}

// accept accepts connections and closes them.
func accept(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		_ = c.Close()
	}
}
