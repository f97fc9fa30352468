// Package vms has what the benchmarks on VMs with systemd share: a client and two directors on one network, and the
// installation of the agent's package. It knows nothing of the services that they measure.
package vms

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// WaitTimeout bounds each wait for the directors.
const WaitTimeout = 3 * time.Minute

// Indexes of Site.Directors.
const (
	D1 = iota
	D2
)

// Site is a client, with host number 1, and two directors, with 11 and 12.
type Site struct {
	Network   *lab.Network
	Client    *lab.Host
	Directors [2]*machine.Machine
}

// Addresses returns the IPv4 and the IPv6 address of a host number.
func Addresses(host int) []netip.Prefix {
	return []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", host)), netip.MustParsePrefix(fmt.Sprintf("2001:db8::%d/64", host))}
}

// DirectorAddress returns the IPv4 address of D1 or D2.
func DirectorAddress(index int) netip.Addr { return Addresses(firstDirector + index)[0].Addr() }

const firstDirector = 11

// Boot returns a site whose directors have booted. It outlives ctx, so the caller must call Close.
func Boot(ctx context.Context) (*Site, error) {
	network, err := lab.NewNetwork(context.WithoutCancel(ctx))
	if err != nil {
		return nil, err
	}
	s := &Site{Network: network}
	if err := s.populate(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Site) populate(ctx context.Context) (err error) {
	if s.Client, err = s.Network.AddHost("client", Addresses(1)...); err != nil {
		return err
	}
	for i := range s.Directors {
		if s.Directors[i], err = machine.Add(s.Network, fmt.Sprintf("d%d", i+1), Addresses(firstDirector+i)...); err != nil {
			return err
		}
	}
	return machine.PowerOn(ctx, s.Directors[:]...)
}

// Close turns the directors off, and removes the network.
func (s *Site) Close() (err error) {
	for _, d := range s.Directors {
		if d != nil {
			err = errors.Join(err, d.PowerCut())
		}
	}
	return errors.Join(err, s.Network.Close())
}

// AwaitHolder returns when D1 or D2 has all the VIPs, and the other director has none of them.
func (s *Site) AwaitHolder(ctx context.Context, holder int, vips ...netip.Addr) error {
	return Await(ctx, func() error {
		for i, d := range s.Directors {
			for _, vip := range vips {
				if has, err := d.Has(ctx, vip); err != nil || has != (i == holder) {
					return errors.Join(fmt.Errorf("%s is not the only director with %s", s.Directors[holder].Name(), vip), err)
				}
			}
		}
		return nil
	})
}

// Await repeats an attempt every second until it succeeds. After WaitTimeout, it returns the last error.
func Await(ctx context.Context, attempt func() error) error {
	for deadline := time.Now().Add(WaitTimeout); ; time.Sleep(time.Second) {
		if err := attempt(); err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}

// Shell runs a script as root, and returns its standard output. The first command that fails ends it.
func Shell(ctx context.Context, m *machine.Machine, script string) (string, error) {
	return m.Output(ctx, "sh", "-ec", script)
}
