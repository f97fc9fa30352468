package link

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Setting is a sysctl with its value before the agent changed it.
type Setting struct {
	Interface string `json:"interface"`
	// Path is below /proc/sys.
	Path  string `json:"path"`
	Value string `json:"value"`
}

// settings manages the sysctls that virtual links need. The parent's old values are recorded before the first change.
// They are restored when its last virtual link is removed. Kernel.linksMu guards the settings.
type settings struct {
	ledger LedgerOf[Setting]
	saved  []Setting
}

func readSettings(ledger LedgerOf[Setting]) (*settings, error) {
	saved, err := ledger.Entries()
	if err != nil {
		return nil, fmt.Errorf("read the list of changed settings: %w", err)
	}
	return &settings{ledger: ledger, saved: saved}, nil
}

// configure sets the sysctls for a virtual link, and reverts external changes.
func (s *settings) configure(l spec.VirtualLink) error {
	if err := checkGlobalSettings(); err != nil {
		return err
	}

	// The parent must not reply to ARP for addresses of the virtual link. 1, 2 and 8 prevent that.
	ignoreVIPs := func(now int) int {
		if now == 0 || now == 3 {
			return 1
		}
		return now
	}
	if err := s.change(l.Parent, sysctl.IPv4Conf(l.Parent, "arp_ignore"), ignoreVIPs); err != nil {
		return err
	}

	// The parent must not use one of those addresses as the sender of ARP requests: neighbors would learn its MAC for
	// the address.
	useOwnAddress := func(now int) int { return max(now, 2) }
	if err := s.change(l.Parent, sysctl.IPv4Conf(l.Parent, "arp_announce"), useOwnAddress); err != nil {
		return err
	}

	return configureVirtualLink(l)
}

// change sets a sysctl of the parent if it has another value.
func (s *settings) change(iface string, key sysctl.Key, want func(now int) int) error {
	now, err := key.Int()
	if err != nil {
		return err
	}
	to := want(now)
	if to == now {
		return nil
	}

	saved := slices.ContainsFunc(s.saved, func(o Setting) bool { return o.Path == string(key) })
	if !saved {
		before := Setting{Interface: iface, Path: string(key), Value: strconv.Itoa(now)}
		if err := s.ledger.Record(before); err != nil {
			return fmt.Errorf("record the original value of %s: %w", key, err)
		}
		s.saved = append(s.saved, before)
	}

	return writeSetting(key, to)
}

// retain restores the sysctls of interfaces without virtual links.
func (s *settings) retain(links []spec.VirtualLink) error {
	var errs []error
	for _, before := range slices.Clone(s.saved) {
		if slices.ContainsFunc(links, func(l spec.VirtualLink) bool { return l.Parent == before.Interface }) {
			continue
		}

		value, err := strconv.Atoi(before.Value)
		if err == nil {
			err = writeSetting(sysctl.Key(before.Path), value)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the sysctls were removed with the interface
			errs = append(errs, err)
			continue
		}

		if err := s.ledger.Forget(before); err != nil {
			errs = append(errs, fmt.Errorf("delete the record of the original value of %s: %w", before.Path, err))
			continue
		}
		s.saved = slices.DeleteFunc(s.saved, func(o Setting) bool { return o == before })
	}
	return errors.Join(errs...)
}

// checkGlobalSettings reports values for all interfaces that would break virtual links. Settings of a single interface
// cannot override them.
func checkGlobalSettings() error {
	for _, limit := range []struct {
		name string
		most int
		why  string
	}{
		{"arp_ignore", 1, "an interface with a virtual MAC would not answer ARP, or its parent would"},
		{"arp_filter", 0, "an interface with a virtual MAC would not answer ARP"},
	} {
		key := sysctl.IPv4Conf("all", limit.name)
		now, err := key.Int()
		if err != nil {
			return err
		}
		if now > limit.most {
			return fmt.Errorf("%s is %d, so %s: set it to %d, or omit virtual_mac", key, now, limit.why, limit.most)
		}
	}
	return nil
}

// configureVirtualLink sets the sysctls of the virtual link itself. They are removed with it, so the old values are not
// recorded.
func configureVirtualLink(l spec.VirtualLink) error {
	all, err := sysctl.IPv4Conf("all", "rp_filter").Int()
	if err != nil {
		return err
	}
	reverse := 0
	if all == 1 {
		// The kernel uses the greater of the two values. 1 would drop packets that come in here, because replies leave
		// through the parent. 2 only requires a route back.
		reverse = 2
	}

	forwarding, err := sysctl.IPv4Conf(l.Parent, "forwarding").Int()
	if err != nil {
		return err
	}

	for _, own := range []struct {
		key  sysctl.Key
		want int
	}{
		{sysctl.IPv4Conf(l.Name, "arp_ignore"), 1},
		{sysctl.IPv4Conf(l.Name, "arp_filter"), 0},
		{sysctl.IPv4Conf(l.Name, "rp_filter"), reverse},
		{sysctl.IPv4Conf(l.Name, "forwarding"), forwarding}, // for frames to the virtual MAC
		{sysctl.IPv6Conf(l.Name, "addr_gen_mode"), 1},       // no address from the virtual MAC (RFC 9568 §7.4)
		{sysctl.IPv6Conf(l.Name, "autoconf"), 0},
		{sysctl.IPv6Conf(l.Name, "accept_dad"), 0},
		{sysctl.IPv6Conf(l.Name, "dad_transmits"), 0},
		{sysctl.IPv6Conf(l.Name, "keep_addr_on_down"), 1},
		{sysctl.IPv6Conf(l.Name, "accept_ra"), 0},
	} {
		now, err := own.key.Int()
		if errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(own.key.String(), "net.ipv6.") {
			continue // the host has no IPv6
		}
		if err == nil && now != own.want {
			err = writeSetting(own.key, own.want)
		}
		if err != nil {
			return err
		}
	}
	return setRouterFlag(l.Name)
}

func writeSetting(key sysctl.Key, value int) error {
	if err := key.Set(strconv.Itoa(value)); err != nil {
		return fmt.Errorf("set %s to %d: %w", key, value, err)
	}
	return nil
}
