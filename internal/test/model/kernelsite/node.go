package kernelsite

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// node is a director of the site.
type node struct {
	*director.Director
	name     string
	number   byte
	topology edit.Topology
	backbone *lab.Network // of eth1
	// stopProxy stops the director's own web server.
	stopProxy func()

	mu    sync.Mutex
	links *netlink.Handle // nil while down
}

func (s *site) addDirectors(ctx context.Context) error {
	backbone, err := lab.NewNetwork(ctx)
	if err != nil {
		return err
	}
	for i, name := range s.topology.Directors() {
		d := &node{name: name, number: byte(11 + i), topology: s.topology, backbone: backbone}
		if d.Director, err = s.AddDirector(); err != nil {
			return err
		}
		s.directors = append(s.directors, d)
		if err := d.Boot(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Boot configures the host and starts its agent. Packets to the web service get mark 7, and those with mark 13 are dropped.
func (d *node) Boot(ctx context.Context) error {
	h := d.Host
	err := errors.Join(
		h.PlugInto(d.backbone, "eth1", netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 51, 100, d.number}), 24)),
		h.Do(func() (err error) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.links, err = netlink.NewHandle(unix.NETLINK_ROUTE)
			return err
		}),
		h.AddAddress(netip.PrefixFrom(model.HostAddress(100+d.number), 24)),
		h.SetSysctl("net.ipv4.conf.all.send_redirects", "0"),
		h.SetSysctl("net.ipv4.conf.eth0.send_redirects", "0"),
		h.IP(ctx, fmt.Sprintf(`
			link add down0 type dummy
			address add 198.19.0.%d/24 dev down0
			rule add fwmark 13 unreachable`, d.number)))
	if err != nil {
		return err
	}
	if d.topology == edit.Anycast {
		// With forwarding on, a director that lacks the VIP rejects a packet that it would otherwise drop unnoticed.
		err = h.SetSysctl("net.ipv4.ip_forward", "1")
	} else {
		_, err = h.Output(ctx, "iptables-legacy", "-t", "mangle", "-A", "PREROUTING", "-p", "tcp", "-d", "192.0.2.100/31",
			"-j", "MARK", "--set-mark", "7")
	}
	running, stop := context.WithCancel(ctx)
	if d.stopProxy = stop; d.topology == edit.Proxy {
		err = errors.Join(err, backend.Start(running, h, "proxy", tls.Certificate{}))
	}
	if err != nil {
		return err
	}
	return d.Start(ctx)
}

func (d *node) ShutDown() error { return errors.Join(d.Stop(), d.powerOff()) }

func (d *node) Crash() error { return errors.Join(d.Host.Isolate(), d.Kill(), d.powerOff()) }

func (d *node) powerOff() error {
	d.stopProxy()
	d.mu.Lock()
	d.links.Close()
	d.links = nil
	d.mu.Unlock()
	traces := filepath.Join("/run/lvs-agent", url.PathEscape(d.StateDir())+".traces")
	return errors.Join(os.RemoveAll(traces), d.Host.Reboot())
}

// Holds ignores the VIP of a backup with a virtual MAC, which is on an interface that is down.
func (d *node) Holds(vip netip.Addr) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.links == nil {
		return false, nil
	}
	addresses, err := d.links.AddrList(nil, netlink.FAMILY_V4)
	for _, a := range addresses {
		if a.IP.Equal(vip.AsSlice()) {
			if link, err := d.links.LinkByIndex(a.LinkIndex); err != nil || link.Attrs().Flags&net.FlagUp != 0 {
				return err == nil, err
			}
		}
	}
	return false, err
}

func (d *node) EraseDisk() error {
	return errors.Join(os.RemoveAll(d.StateDir()), os.Mkdir(d.StateDir(), 0o700))
}

func (d *node) SetFault(kind edit.FaultKind, active bool) error {
	begin, ok := map[edit.FaultKind]func() error{edit.Partition: d.Host.Isolate, edit.Unplug: d.Host.Cut}[kind]
	switch {
	case !ok:
		return onlySimulated("the fault " + string(kind))
	case active:
		return begin()
	}
	return d.Host.Restore()
}

func (d *node) Call(ctx context.Context, as model.Credential, method, path, body string, header http.Header) (int, string, error) {
	if as != model.Admin || header != nil {
		return 0, "", onlySimulated("other tokens and providers")
	}
	return d.Director.Call(ctx, method, path, body)
}
