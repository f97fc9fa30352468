package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// EndpointForPartners returns where the provider block expects the other directors to reach this one.
func (d *Director) EndpointForPartners() string {
	return cmp.Or(d.PartnerEndpoint, d.Client.Endpoint())
}

// CheckEndpointsDiffer rejects two directors with one URL. That host would get the settings of both, and become its own partner.
func (c *Cluster) CheckEndpointsDiffer() error {
	type use struct{ attribute, url string }
	usedBy := map[use]string{}

	for _, name := range c.DirectorNames() {
		d := c.Directors[name]
		if !d.Determined() {
			continue
		}

		for _, u := range []use{{"endpoint", d.Client.Endpoint()}, {"partner_endpoint", d.EndpointForPartners()}} {
			if other, taken := usedBy[u]; taken {
				return fmt.Errorf("directors %s and %s have the same %s, %s: give each one its own address", other, name, u.attribute, u.url)
			}
			usedBy[u] = name
		}
	}
	return nil
}

// endpointVerdict is what becomes of the endpoint that a director has stored for a partner.
type endpointVerdict int

const (
	keepEndpoint endpointVerdict = iota
	// replaceEndpoint waits for the next write, so that two configurations with working endpoints cause each other no drift.
	replaceEndpoint
	// repairEndpoint also shows in a plan.
	repairEndpoint
)

// judgeEndpoint compares a stored endpoint with the provider block. Terraform may use a tunnel or a NAT address that the
// directors cannot use, so a difference does not prove the stored one wrong.
func (d *Director) judgeEndpoint(ctx context.Context, partner *Director, stored string) endpointVerdict {
	configured := partner.EndpointForPartners()
	switch {
	case stored == configured:
		return keepEndpoint
	case stored == "":
		return replaceEndpoint
	case partner.PartnerEndpoint != "":
		return repairEndpoint
	case client.IsLocal(configured) && !client.IsLocal(stored):
		return keepEndpoint
	}

	host, err := partner.peek(ctx)
	if err != nil {
		return replaceEndpoint // it may be a new host that is still booting
	}

	switch works, err := d.reaches(ctx, host, stored); {
	case err == nil && !works:
		return repairEndpoint
	case isAddressOf(host, configured):
		return replaceEndpoint
	}
	return keepEndpoint
}

// peekTimeout allows for a large snapshot through a slow tunnel.
const peekTimeout = 10 * time.Second

// peek reads a director that may not be part of a change. The shared snapshot would keep a failure for resources that need
// the director later in the apply.
func (d *Director) peek(ctx context.Context) (*spec.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, peekTimeout)
	defer cancel()

	return d.Client.Snapshot(ctx)
}

// reaches reports whether the director reads this very host at an endpoint. A replaced host may still run under the same name.
func (d *Director) reaches(ctx context.Context, host *spec.Snapshot, endpoint string) (bool, error) {
	view, err := d.Client.Cluster(client.OmitTraffic(ctx, true))
	if err != nil {
		return false, err
	}

	for _, seen := range view.Directors {
		if seen.Endpoint == endpoint && seen.Status != nil {
			return seen.Status.Name == host.Name && slices.Equal(seen.Status.Addresses, host.Addresses), nil
		}
	}
	return false, nil
}

func isAddressOf(host *spec.Snapshot, endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}

	address, err := netip.ParseAddr(u.Hostname())
	return err == nil && slices.Contains(host.Addresses, address)
}

// wantedPartners returns the list that replaces a director's stored one.
func (d *Director) wantedPartners(ctx context.Context, stored spec.Partners) spec.Partners {
	wanted := spec.Partners{}
	for _, name := range slices.Sorted(maps.Keys(d.Partners)) {
		wanted[name] = stored[name]
		if partner := d.Partners[name]; d.judgeEndpoint(ctx, partner, stored[name]) != keepEndpoint {
			wanted[name] = partner.EndpointForPartners()
		}
	}
	return wanted
}

// PartnerDrift describes the wrong endpoints that any write to the director repairs. One update is enough, so all calls but
// the first return "".
func (d *Director) PartnerDrift(ctx context.Context) string {
	s, err := d.Snapshot(ctx)
	if err != nil || s.Limited || d.partnersCompared.Swap(true) {
		return ""
	}

	var wrong []string
	for _, name := range slices.Sorted(maps.Keys(d.Partners)) {
		if partner := d.Partners[name]; d.judgeEndpoint(ctx, partner, s.Partners[name]) == repairEndpoint {
			wrong = append(wrong, fmt.Sprintf("its endpoint for %s is %s, want %s", name, s.Partners[name], partner.EndpointForPartners()))
		}
	}
	return strings.Join(wrong, "; ")
}
