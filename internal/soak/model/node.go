package model

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"

	"github.com/go-json-experiment/json"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// node is a director of the site.
type node struct {
	*director.Director
	name     string
	number   byte
	anycast  bool
	backbone *lab.Network    // of eth1
	links    *netlink.Handle // closed while down
	down     bool
	isolated bool // from the real servers
}

func (s *site) addDirectors(ctx context.Context) error {
	backbone, err := lab.NewNetwork(ctx)
	if err != nil {
		return err
	}
	for i, name := range s.topology.Directors() {
		d := &node{name: name, number: byte(11 + i), anycast: s.topology == edit.Anycast, backbone: backbone}
		if d.Director, err = s.AddDirector(); err != nil {
			return err
		}
		s.directors = append(s.directors, d)
		if err := d.boot(ctx); err != nil {
			return err
		}
	}
	return nil
}

// boot configures the host and starts its agent. Packets to the web service get mark 7, and those with mark 13 are dropped.
func (d *node) boot(ctx context.Context) error {
	h := d.Host
	err := errors.Join(
		h.PlugInto(d.backbone, "eth1", netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 51, 100, d.number}), 24)),
		h.Do(func() (err error) {
			d.links, err = netlink.NewHandle(unix.NETLINK_ROUTE)
			return err
		}),
		h.AddAddress(netip.PrefixFrom(hostAddress(100+d.number), 24)),
		h.SetSysctl("net.ipv4.conf.all.send_redirects", "0"),
		h.SetSysctl("net.ipv4.conf.eth0.send_redirects", "0"),
		h.IP(ctx, fmt.Sprintf(`
			link add down0 type dummy
			address add 198.19.0.%d/24 dev down0
			rule add fwmark 13 unreachable`, d.number)))
	if err != nil {
		return err
	}
	if d.anycast {
		// With forwarding on, a director that lacks the VIP rejects a packet that it would otherwise drop unnoticed.
		err = h.SetSysctl("net.ipv4.ip_forward", "1")
	} else {
		_, err = h.Output(ctx, "iptables-legacy", "-t", "mangle", "-A", "PREROUTING", "-p", "tcp", "-d", "192.0.2.100/31",
			"-j", "MARK", "--set-mark", "7")
	}
	if err != nil {
		return err
	}
	d.down = false
	return d.Start(ctx)
}

// shutDown stops the agent and discards everything that is not on disk.
func (d *node) shutDown() error {
	d.down = true
	d.links.Close()
	traces := filepath.Join("/run/lvs-agent", url.PathEscape(d.StateDir())+".traces")
	return errors.Join(d.Stop(), os.RemoveAll(traces), d.Host.Reboot())
}

// holds reports whether a VIP is on an interface that is up. A backup with a virtual MAC has it on one that is down.
func (d *node) holds(vip netip.Addr) (bool, error) {
	if d.down {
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

func (d *node) eraseDisk() error {
	return errors.Join(os.RemoveAll(d.StateDir()), os.Mkdir(d.StateDir(), 0o700))
}

func (d *node) snapshot(ctx context.Context) (s spec.Snapshot, err error) {
	status, body, err := d.Call(ctx, http.MethodGet, "/v1/snapshot", "")
	if err != nil {
		return s, err
	}
	if status != http.StatusOK {
		return s, fmt.Errorf("snapshot: status %d: %s", status, body)
	}
	return s, json.Unmarshal([]byte(body), &s)
}

// revisions returns a sum that grows with every write to a running director.
func (s *site) revisions(ctx context.Context) (sum uint64, err error) {
	for _, d := range s.directors {
		if !d.down {
			snapshot, failure := d.snapshot(ctx)
			sum, err = sum+snapshot.Revision, errors.Join(err, failure)
		}
	}
	return sum, err
}
