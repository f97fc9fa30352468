package lifecycle

import (
	"context"
	"net/netip"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// Kind adds to a kind's descriptor what plans and applies need to know. Start with NewKind. A kind sets only the
// functions that apply to it, and the lifecycle skips the step of one that is nil.
type Kind[Spec, State any] struct {
	descriptor *spec.Descriptor[Spec, State]
	// TypeName is the name of the Terraform resource. Title is its name in summaries of diagnostics.
	TypeName, Title string
	Identity        Identity
	// Dependencies defers errors that an unknown value of another attribute may cause.
	Dependencies attribute.Dependencies

	// Rollout decides how an update reaches the directors.
	Rollout rollout.Strategy[Spec]
	// Creation orders the directors of a create that can interrupt traffic. If it is nil, all are written in parallel.
	Creation rollout.Strategy[Spec]
	// Elsewhere returns the value of client.PutOptions.Elsewhere for an object.
	Elsewhere func(ctx context.Context, c *cluster.Cluster, v Spec) []string

	// Fit checks an object against the others of a director. It is nil if the check depends on the host, so that only the
	// director can run it.
	Fit func(s *spec.Snapshot, key string, v Spec, o client.PutOptions) spec.Fit

	// Warnings returns what a user should know about an object on a director although no plan can repair it. It is nil
	// for kinds without warnings.
	Warnings func(s *spec.Snapshot, key string) spec.Warnings
	// Review judges a planned object together with those that it refers to.
	Review func(*impact.Plan, impact.Change[Spec]) Findings
	// Suppressible lists the warnings that meant can suppress. It is nil for kinds without that attribute.
	Suppressible Suppressible
	// Failure returns why an object fails on a director, or "", and what follows if it fails on all of them. It is nil
	// for kinds that are not checked.
	Failure func(s *spec.Snapshot, key string) (why, consequence string)
	// CheckResults returns the results of the checks that a write of an object can break.
	CheckResults func(key string, o *spec.Object[Spec, State]) checkresult.Results
	// AfterUpdate warns of an effect that a plan with unknown values cannot foresee.
	AfterUpdate func(ctx context.Context, d *cluster.Director, key string, v Spec) diag.Diagnostics
	// Ineligible returns why a director cannot hold the VIPs of an object that was just written, or "".
	Ineligible func(*spec.Object[Spec, State]) string
	// Outage judges an object across its directors. condition completes the summary of the warning, as in "Is Down",
	// and is empty if there is nothing to report.
	Outage func(j *serving.Judge, key string) (condition string, w spec.Warning)

	// Alternative is the type name of the resource that may have made the same object, or "".
	Alternative string
	// UpdateOptions are sent with every update, to make the resource the owner of the object.
	UpdateOptions client.PutOptions
	// Drains returns the keys of the real servers that a delete of the object drains. It is nil for kinds that are deleted
	// immediately.
	Drains func(s *spec.Snapshot, key string) []string

	// Edits records a planned change that may be one half of an edit of a service.
	Edits edits.Recorder[Spec]
	// Stage reports whether an object has a staged edit, and whether a write retries that.
	Stage func(s *spec.Snapshot, key string) (staged, awaitsWrite bool)
	// TakesPorts is set if a conflict of a write may be a cutover that the plan has missed.
	TakesPorts bool
	// VIPs is set for kinds that have VIPs.
	VIPs *VIPs[Spec]
	// AtStake returns the VIPs that a director may lose if a change of the object trips a tracker. It requires Failure.
	AtStake func(s *spec.Snapshot, key string) []netip.Addr
	// Reweigh predicts the effect of a change of the trackers. It returns false unless only their weights change.
	Reweigh func(present map[string]*spec.Object[Spec, State], want func(director string) Spec) (Reweighing, bool)
	// Election is set for kinds whose directors elect the holder of the VIPs.
	Election *Election[Spec]

	// Naming is set for kinds that can be renamed in place.
	Naming Naming[Spec]
	// Rules check the object against the other objects of the same plan.
	Rules conflicts.Rules[Spec]
	// AsPlanned gives a director's response to a write the plan's spelling of a default. Terraform rejects any other result.
	AsPlanned func(planned, written Spec) Spec
	// Impact warns of what clients will notice of a plan. It sees every planned object, changed or not.
	Impact func(context.Context, *impact.Plan, impact.Change[Spec]) diag.Diagnostics
	// Cutover rejects a change that could leave a port without a service. Unlike Impact, it also sees the plans that an apply
	// makes between its writes.
	Cutover func(context.Context, *impact.Plan, impact.Change[Spec]) diag.Diagnostics
	// NetImpact is like Impact, but sees a destroy or a replacement as an update if another resource takes the object over. It
	// is called repeatedly as the plan grows, and must not block.
	NetImpact func(impact.Change[Spec]) diag.Diagnostics
}

// NewKind returns the kind of a descriptor. Its identity is the name attribute unless the caller replaces it.
func NewKind[Spec, State any](d *spec.Descriptor[Spec, State]) Kind[Spec, State] {
	words := strings.Fields(d.Noun)
	for i, word := range words {
		words[i] = strings.ToUpper(word[:1]) + word[1:]
	}

	return Kind[Spec, State]{
		descriptor: d,
		TypeName:   "lvs_" + string(d.Kind),
		Title:      strings.Join(words, " "),
		Identity:   byName(d.Noun),
	}
}

func (k Kind[Spec, State]) specKind() spec.Kind { return k.descriptor.Kind }

func (k Kind[Spec, State]) collection(c *client.Client) client.Collection[Spec, State] {
	return client.Of(c, k.descriptor)
}

func (k Kind[Spec, State]) find(s *spec.Snapshot, key string) (Spec, bool) {
	return k.descriptor.InSnapshot(s, key)
}

func (k Kind[Spec, State]) id(key string) cluster.ObjectID {
	return cluster.ObjectID{Kind: k.specKind(), Key: key}
}

// serversOf returns the keys of the real servers that a delete of an object drains.
func (k Kind[Spec, State]) serversOf(s *spec.Snapshot, key string) []string {
	if k.Drains == nil {
		return nil
	}
	return k.Drains(s, key)
}
