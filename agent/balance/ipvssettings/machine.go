package ipvssettings

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
)

// Machine provides access to the host's sysctls, interfaces and routes.
type Machine interface {
	// Sysctl returns a sysctl by name, such as net.ipv4.ip_forward, or fs.ErrNotExist. If the sysctl has several numbers,
	// it returns the last.
	Sysctl(key string) (int, error)
	SetSysctl(key string, value int) error
	// Interface finds a network interface by name. If it does not exist, the error lists those that do.
	Interface(name string) (Interface, error)
	// AdvertisedRoutes returns the interfaces whose IPv6 default route comes from router advertisements.
	AdvertisedRoutes() ([]string, error)
	// SendsFromLostAddress reports whether a UDP socket is connected to an endpoint from an address that the host no longer has.
	SendsFromLostAddress(to netip.AddrPort) bool
}

// Interface is a network interface at one moment.
type Interface struct {
	// Index changes when the interface is deleted and recreated under the same name.
	Index     int
	Addresses []netip.Addr
}

// LocalMachine is the host and the network namespace that the agent runs in.
type LocalMachine struct{}

// Sysctl reads a sysctl. If it has several numbers, Sysctl returns the last.
func (LocalMachine) Sysctl(key string) (int, error) {
	numbers, err := readSysctl(key)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(numbers[len(numbers)-1])
}

// SetSysctl writes a sysctl. If it has several numbers, SetSysctl changes the last.
func (LocalMachine) SetSysctl(key string, value int) error {
	numbers, err := readSysctl(key)
	if err != nil {
		return err
	}
	numbers[len(numbers)-1] = strconv.Itoa(value)
	return sysctl.Named(key).Set(strings.Join(numbers, " "))
}

// readSysctl returns the numbers of a setting, at least one.
func readSysctl(key string) ([]string, error) {
	data, err := sysctl.Named(key).Get()
	if err != nil {
		return nil, err
	}

	numbers := strings.Fields(data)
	if len(numbers) == 0 {
		return nil, fmt.Errorf("%s is empty", key)
	}
	return numbers, nil
}

// addressAttempts is how often the addresses of an interface are listed. The kernel interrupts a listing when addresses
// change meanwhile.
const addressAttempts = 5

// Interface looks up an interface by name. A full dump could miss it while other interfaces are added or removed.
func (LocalMachine) Interface(name string) (Interface, error) {
	found, err := netlink.LinkByName(name)
	if _, missing := errors.AsType[netlink.LinkNotFoundError](err); missing {
		var names []string
		all, _ := net.Interfaces() // only for the error message
		for _, i := range all {
			names = append(names, i.Name)
		}
		return Interface{}, fmt.Errorf("%s does not exist on this director: it has %s", name, strings.Join(names, ", "))
	}
	if err != nil {
		return Interface{}, fmt.Errorf("look for the interface %s: %w", name, err)
	}

	var addresses []netlink.Addr
	for range addressAttempts {
		addresses, err = netlink.AddrList(found, netlink.FAMILY_ALL)
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return Interface{}, fmt.Errorf("read the addresses of %s: %w", name, err)
	}

	i := Interface{Index: found.Attrs().Index}
	for _, a := range addresses {
		if address, ok := netip.AddrFromSlice(a.IP); ok {
			i.Addresses = append(i.Addresses, address.Unmap())
		}
	}
	return i, nil
}

// AdvertisedRoutes implements Machine with the kernel's routing table.
func (LocalMachine) AdvertisedRoutes() ([]string, error) {
	routes, err := netlink.RouteListFiltered(netlink.FAMILY_V6, &netlink.Route{Protocol: unix.RTPROT_RA},
		netlink.RT_FILTER_PROTOCOL)
	if err != nil {
		return nil, fmt.Errorf("read the IPv6 routes: %w", err)
	}

	var names []string
	for _, route := range routes {
		if prefix := route.Dst; prefix != nil && !prefix.IP.IsUnspecified() {
			continue
		}
		if link, err := netlink.LinkByIndex(route.LinkIndex); err == nil {
			names = append(names, link.Attrs().Name)
		}
	}
	return names, nil
}

// Identity names this boot and this network namespace, for Config.Identity.
func (LocalMachine) Identity() (string, error) {
	boot, err := sysctl.Named("kernel.random.boot_id").Get()
	if err != nil {
		return "", err
	}
	namespace, err := os.Readlink("/proc/thread-self/ns/net")
	return boot + " " + namespace, err
}

func absent(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// SendsFromLostAddress implements Machine. It is false if the sockets or the addresses cannot be read.
func (LocalMachine) SendsFromLostAddress(to netip.AddrPort) bool {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}

	sockets, _ := proc.NetUDP()
	for _, s := range sockets {
		if !s.RemAddr.Equal(to.Addr().AsSlice()) || s.RemPort != uint64(to.Port()) || s.LocalAddr.IsUnspecified() {
			continue
		}

		addresses, err := netlink.AddrList(nil, netlink.FAMILY_V4)
		return err == nil && !slices.ContainsFunc(addresses, func(a netlink.Addr) bool { return a.IP.Equal(s.LocalAddr) })
	}
	return false
}
