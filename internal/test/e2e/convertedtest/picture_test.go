package convertedtest

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// snapshot returns a text snapshot of a director: its kernel state, its adverts since the last snapshot, and its latest
// notify calls. If services follow an instance, a backup's table is omitted.
func (d *node) snapshot(t *testing.T, follows bool) string {
	t.Helper()
	var lines []string
	err := d.host.Do(func() error {
		table, err := tableLines(t.Context())
		if err != nil {
			return err
		}
		addresses, err := addressLines()
		if err != nil {
			return fmt.Errorf("addresses: %w", err)
		}
		routes, err := routeLines()
		if err != nil {
			return fmt.Errorf("routes: %w", err)
		}
		lines = slices.Concat(table, addresses, routes)
		return nil
	})
	if err != nil {
		t.Fatalf("%s: %v", d.host.Name(), err)
	}
	adverts := d.adverts.take()
	if follows && len(adverts) == 0 {
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "-") })
	}
	lines = append(lines, adverts...)
	for _, call := range d.lastCalls(t) {
		// A backup may have been active for a moment when it started.
		if len(adverts) > 0 || !strings.HasPrefix(call, "take.sh") {
			lines = append(lines, "told "+call)
		}
	}
	slices.Sort(lines)
	return d.name + "\n\t" + strings.Join(slices.Compact(lines), "\n\t") + "\n"
}

// tableLines returns what IPVS has in this thread's namespace: services and servers, sync daemons and timeouts.
func tableLines(ctx context.Context) (lines []string, err error) {
	// Starting a process is slow in a guest, so one ipvsadm runs all three commands. It inherits this thread's namespace.
	cmd := exec.CommandContext(ctx, "ipvsadm", "--restore")
	cmd.Stdin = strings.NewReader("-S -n\n-L --daemon\n-L --timeout\n")
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("ipvsadm: %w", err)
	}
	if !bytes.Contains(text, []byte("Timeout")) {
		return nil, fmt.Errorf("ipvsadm did not run all commands: %q", text)
	}
	for line := range strings.Lines(string(text)) {
		// The daemons of derived connection sync talk only to the agent, so no client or peer sees them.
		if isDerivedSync := strings.Contains(line, "sync daemon (mcast=lo,"); !isDerivedSync {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines, nil
}

// addressLines returns the addresses of this thread's namespace. The agent intentionally marks IPv6 VIPs as deprecated, so
// that the host does not use them as source addresses.
func addressLines() (lines []string, err error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	for _, link := range links {
		if link.Attrs().Flags&net.FlagUp == 0 {
			continue // unreachable
		}
		addresses, err := netlink.AddrList(link, netlink.FAMILY_ALL)
		if err != nil {
			return nil, err
		}
		for _, a := range addresses {
			if a.IP.IsLoopback() || a.Flags&unix.IFA_F_PERMANENT == 0 && a.IP.To4() == nil && a.ValidLft == 0 {
				continue
			}
			if ones, _ := a.Mask.Size(); ones == 64 && a.IP.IsLinkLocalUnicast() && a.IP[11] == 0xff && a.IP[12] == 0xfe {
				continue // made from the MAC
			}
			if mac := link.Attrs().HardwareAddr; bytes.HasPrefix(mac, []byte{0, 0, 0x5e, 0}) {
				// The interface name and the prefix lengths differ, as convert reports.
				lines = append(lines, fmt.Sprintf("address %s with MAC %s", a.IP, mac))
				continue
			}
			lines = append(lines, fmt.Sprintf("address %s dev %s label %q scope %d", a.IPNet, link.Attrs().Name, a.Label, a.Scope))
		}
	}
	return lines, nil
}

// routeLines returns the routes of this thread's namespace, except those that the kernel creates.
func routeLines() (lines []string, err error) {
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := netlink.RouteListFiltered(family, &netlink.Route{Table: unix.RT_TABLE_UNSPEC}, netlink.RT_FILTER_TABLE)
		if err != nil {
			return nil, err
		}
		for _, r := range routes {
			if r.Protocol == unix.RTPROT_KERNEL {
				continue
			}
			name := "-"
			if link, err := netlink.LinkByIndex(r.LinkIndex); err == nil {
				name = link.Attrs().Name
			}
			lines = append(lines, fmt.Sprintf("route %v via %v dev %s src %v metric %d table %d type %d scope %v", r.Dst, r.Gw,
				name, r.Src, r.Priority, r.Table, r.Type, r.Scope))
		}
	}
	return lines, nil
}

// adverts are those that a director sends.
type adverts struct {
	mu   sync.Mutex
	seen []string
	// resignations are those with priority 0.
	resignations []string
}

// take returns the distinct adverts since the last call.
func (a *adverts) take() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	seen := a.seen
	a.seen = nil
	return seen
}

// lastOnes returns the distinct adverts with priority 0.
func (a *adverts) lastOnes() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Sorted(slices.Values(a.resignations))
}

// captureAdverts records the adverts that leave a host, by any interface.
func captureAdverts(t *testing.T, h *lab.Host) *adverts {
	t.Helper()
	a := &adverts{}
	var socket int
	err := h.Do(func() (err error) {
		if socket, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, int(htons(unix.ETH_P_ALL))); err != nil {
			return err
		}
		return onlyVRRP(socket)
	})
	if err != nil {
		t.Fatalf("capture on %s: %v", h.Name(), err)
	}
	if err := unix.SetsockoptTimeval(socket, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 1}); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	stop := make(chan struct{})
	go func() {
		defer close(ended)
		buf := make([]byte, 2048)
		for {
			select {
			case <-stop:
				return
			default:
			}
			n, from, err := unix.Recvfrom(socket, buf, 0)
			if err != nil {
				continue // nothing came for a second
			}
			if link, ok := from.(*unix.SockaddrLinklayer); ok && link.Pkttype == unix.PACKET_OUTGOING {
				a.add(describe(buf[:n]))
			}
		}
	}()
	t.Cleanup(func() {
		close(stop)
		<-ended
		_ = unix.Close(socket)
	})
	return a
}

func (a *adverts) add(line string, resignation bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	to := &a.seen
	if resignation {
		to = &a.resignations
	}
	if !slices.Contains(*to, line) {
		*to = append(*to, line)
	}
}

// onlyVRRP filters a socket to IP protocol 112.
func onlyVRRP(socket int) error {
	program, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: 0, Size: 1},
		bpf.ALUOpConstant{Op: bpf.ALUOpShiftRight, Val: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 4, SkipFalse: 2},
		bpf.LoadAbsolute{Off: 9, Size: 1},
		bpf.Jump{Skip: 1},
		bpf.LoadAbsolute{Off: 6, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 112, SkipFalse: 1},
		bpf.RetConstant{Val: 2048},
		bpf.RetConstant{Val: 0},
	})
	if err != nil {
		return err
	}
	filter := make([]unix.SockFilter, len(program))
	for i, one := range program {
		filter[i] = unix.SockFilter{Code: one.Op, Jt: one.Jt, Jf: one.Jf, K: one.K}
	}
	return unix.SetsockoptSockFprog(socket, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER,
		&unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
}

func htons(n uint16) uint16 { return n<<8 | n>>8 }

// describe formats an advert packet, and reports whether it has priority 0.
func describe(packet []byte) (line string, resignation bool) {
	p, ok := vrrp.ParseAdvert(packet)
	if !ok {
		return fmt.Sprintf("advert that cannot be read: %x", packet), false
	}
	class, ttl := packet[1], packet[8]
	if p.Source.Is6() {
		class, ttl = packet[0]<<4|packet[1]>>4, packet[7]
	}
	source := p.Source
	if source.IsLinkLocalUnicast() {
		source = netip.MustParseAddr("fe80::") // the rest is made from the MAC
	}
	password := bytes.TrimRight(p.Authentication.Data[:], "\x00")
	return fmt.Sprintf("advert %s > %s ttl %d class %#x version %d id %d priority %d interval %s addresses %v "+
		"authentication %d %q pseudo-header %t", source, p.Destination, ttl, class, p.Version, p.VirtualRouterID, p.Priority, p.Interval,
		p.Addresses, p.Authentication.Type, password, p.PseudoHeader), p.Priority == 0
}
