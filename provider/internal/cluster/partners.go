package cluster

import (
	"context"
	"maps"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director reports the status of its partners, so it needs their endpoints. That list is in no Terraform state, and a plan
// shows only its wrong entries.

// Introduce has each director know the others of the cluster, once all of them are known.
func (c *Cluster) Introduce() {
	for _, d := range c.Directors {
		if !d.Determined() {
			return
		}
	}

	for name, d := range c.Directors {
		d.Partners = maps.Clone(c.Directors)
		delete(d.Partners, name)
	}
}

// introductionTimeout limits how long a director that is not part of a change can delay an apply.
const introductionTimeout = 2 * time.Second

// IntroduceOthers sends their partners to the directors that do not get an object, if they have none yet. A director
// infers its own name from its partners, so without them it would be reported as lacking the object.
func (c *Cluster) IntroduceOthers(ctx context.Context, placedOn []string) {
	ctx, cancel := context.WithTimeout(ctx, introductionTimeout)
	defer cancel()

	others, _ := c.Find(sets.Difference(c.DirectorNames(), placedOn))
	sent := InParallel(ctx, others, func(ctx context.Context, d *Director) (none struct{}, _ error) {
		if d.Partners == nil || d.introduced.Swap(true) {
			return none, nil
		}

		// The shared snapshot would keep a failure for resources that need this director later in the apply.
		s, err := d.Client.Snapshot(ctx)
		if err != nil {
			return none, err
		}

		if len(s.Partners) > 0 {
			return none, nil
		}
		return none, d.Client.SetPartners(ctx, d.wantedPartners(ctx, s.Partners))
	})

	for _, err := range sent.Errs() {
		tflog.Warn(ctx, "failed to send the list of partners: "+err.Error())
	}
}

// SetPartners sends the director the endpoints of the others, unless it has them or the token is limited.
// Only the first call has an effect.
func (d *Director) SetPartners(ctx context.Context) {
	if d.Partners != nil {
		d.partnersSent.Do(func() { d.sendPartners(ctx) })
	}
}

func (d *Director) sendPartners(ctx context.Context) {
	s, err := d.Snapshot(ctx)
	if err != nil {
		d.partnersErr.Store(&err)
		return
	}

	if s.Limited {
		return
	}

	wanted := d.wantedPartners(ctx, s.Partners)
	if !maps.Equal(s.Partners, wanted) {
		if err := d.Client.SetPartners(ctx, wanted); err != nil {
			d.partnersErr.Store(&err)
			return
		}
	}

	d.knownPartners.Store(&knownPartners{wanted, s})
	d.findTunnels(ctx, s, wanted)
}

// knownPartners is the list that a director has, with the last snapshot that may predate it.
type knownPartners struct {
	list   spec.Partners
	before *spec.Snapshot
}

// RestorePartners repeats SetPartners for a director that has lost its state since, as by a reinstall during the apply.
func (d *Director) RestorePartners(ctx context.Context) {
	known := d.knownPartners.Load()
	if known == nil || len(known.list) == 0 {
		return
	}

	// Without a snapshot there is no sign of a loss.
	s, err := d.FreshSnapshot(ctx)
	if err != nil || s == known.before || len(s.Partners) > 0 {
		return
	}

	if err := d.Client.SetPartners(ctx, known.list); err != nil {
		d.partnersErr.Store(&err)
		return
	}
	d.knownPartners.Store(&knownPartners{known.list, s})
}

// AddPartnerWarnings reports the directors that SetPartners has failed to give usable endpoints, once each.
func (c *Cluster) AddPartnerWarnings(diags *diag.Diagnostics) {
	for _, name := range c.DirectorNames() {
		c.Directors[name].addTunnelWarning(diags)
		if err := c.Directors[name].partnersErr.Swap(nil); err != nil {
			diags.AddWarning("Director "+name+" Did Not Receive Its Partners", (*err).Error()+"\n\nUntil another apply writes "+
				"to it, its status may omit other directors, and it may not detect that it has missed changes.")
		}
	}
}
