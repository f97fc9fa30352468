package cluster

import (
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director shows what the others do, so it has to know where they are. That is no part of what Terraform manages: no
// plan has it, and no object depends on it.

// Introduce has each director know the others of the cluster, once all of them are known.
func (c *Cluster) Introduce() {
	for _, d := range c.Directors {
		if !d.Determined() {
			return
		}
	}
	for name, d := range c.Directors {
		d.Partners = spec.Partners{}
		for other, partner := range c.Directors {
			if other != name {
				d.Partners[other] = partner.Client.Endpoint()
			}
		}
	}
}

// TellPartners sends the director the endpoints of the others, unless it has them or is too old to accept them. Only the
// first call has an effect.
func (d *Director) TellPartners(ctx context.Context) {
	if d.Partners != nil {
		d.told.Do(func() { d.sendPartners(ctx) })
	}
}

func (d *Director) sendPartners(ctx context.Context) {
	s, err := d.Snapshot(ctx)
	if err == nil && s.Partners != nil && !maps.Equal(s.Partners, d.Partners) {
		err = d.Client.TellPartners(ctx, d.Partners)
	}
	if err != nil {
		tflog.Warn(ctx, "failed to send the list of partners to a director, so its status will not show them", map[string]any{
			"director": d.Name, "error": err.Error()})
	}
}
