package client

import (
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Collection is the objects of one kind on a director. The key of an object is its name; that of a real server is its
// import id, web/192.0.2.21:80.
type Collection[Spec, State any] struct {
	client *Client
	kind   *spec.KindInfo
}

// Of returns the director's objects of any kind. The methods of Client below are shorthands for it.
func Of[Spec, State any](c *Client, kind *spec.Descriptor[Spec, State]) Collection[Spec, State] {
	return Collection[Spec, State]{c, &kind.KindInfo}
}

// VRRPInstances returns the director's VRRP instances.
func (c *Client) VRRPInstances() Collection[spec.VRRPInstance, spec.VRRPInstanceStatus] {
	return Of(c, spec.VRRPInstanceKind)
}

// VirtualServers returns the director's virtual servers.
func (c *Client) VirtualServers() Collection[spec.VirtualServer, spec.VirtualServerStatus] {
	return Of(c, spec.VirtualServerKind)
}

// RealServers returns the real servers of all of the director's virtual servers.
func (c *Client) RealServers() Collection[spec.RealServer, spec.RealServerStatus] {
	return Of(c, spec.RealServerKind)
}

// RealServerGroups returns the real servers of each of the director's virtual servers, by its name.
func (c *Client) RealServerGroups() Collection[spec.RealServerGroup, spec.RealServerGroupStatus] {
	return Of(c, spec.RealServerGroupKind)
}

// CheckScripts returns the director's check scripts.
func (c *Client) CheckScripts() Collection[spec.CheckScript, spec.CheckScriptStatus] {
	return Of(c, spec.CheckScriptKind)
}

// AnycastAddresses returns the director's anycast addresses.
func (c *Client) AnycastAddresses() Collection[spec.AnycastAddress, spec.AnycastAddressState] {
	return Of(c, spec.AnycastAddressKind)
}

// IPVSSettings returns the director's IPVS settings, whose only key is spec.IPVSSettingsKey.
func (c *Client) IPVSSettings() Collection[spec.IPVSSettings, spec.IPVSSettingsState] {
	return Of(c, spec.IPVSSettingsKind)
}

// path returns the escaped segments of an object's route, followed by those of an operation on it.
func (c Collection[Spec, State]) path(key string, operation ...string) []string {
	segments := strings.Split(strings.TrimPrefix(c.kind.Route, "/"), "/")
	parts := strings.SplitN(key, "/", strings.Count(c.kind.Route, "{"))

	for i, segment := range segments {
		if !strings.HasPrefix(segment, "{") {
			continue
		}
		segments[i] = ""
		if len(parts) > 0 {
			segments[i] = url.PathEscape(parts[0])
			parts = parts[1:]
		}
	}
	return append(segments, operation...)
}

// PutOptions are the options of a Put.
type PutOptions struct {
	// DryRun changes nothing. The response includes warnings, and references that do not resolve yet.
	DryRun bool
	// Verify has the director try the change first. IsRegression recognizes a rejection.
	Verify bool
	// TrackersMayFail overrides a rejection that TripsTracker recognizes.
	TrackersMayFail bool
	// SharedVIPs are addresses that may also be in another object, from which they are moving.
	SharedVIPs []netip.Addr
	// CreateOnly returns an error of status 412 if the object exists.
	CreateOnly bool
	// IdempotencyKey lets a retry of a successful create succeed, too.
	IdempotencyKey string
	// Hold keeps a VRRP instance from becoming active for that long, or until a Put without it. The error has status
	// 409 if the instance is active.
	Hold time.Duration
	// Elsewhere names BGP peers of an anycast address that this director may lack because other directors have them.
	Elsewhere []string
	// Ungroup dissolves the group that owns a real server. The group's other servers remain as individual objects.
	Ungroup bool
	// Owner is the id of the Terraform resource that owns the object from now on, unless another one does. With
	// CreateOnly it takes over an object that its owner passes on.
	Owner string
	// Directors names the directors that get the object, unless all do.
	Directors []string
	// Adopt takes the object from another owner.
	Adopt bool
	// Creates and Origin identify the plan note that lets a create take an object over.
	Creates spec.Fingerprint
	Origin  Origin
}

// DeleteOptions are the options of a Delete.
type DeleteOptions struct {
	// IfMatch is the ETag of the spec to delete. The error has status 412 if the object has another one.
	IfMatch string
	// Verify keeps a real server in service until the replacements in its plan are healthy.
	Verify bool
	// Cascade deletes the real servers of a virtual server as well.
	Cascade bool
	// Drain is how long a real server's connections may take to finish. nil uses the timeout in its spec, and 0 drops them.
	Drain *time.Duration
	// Owner is the id of the Terraform resource that owns the object. The object of another owner stays, and the Delete
	// succeeds.
	Owner string
	// Plan is the id of the Terraform plan that is applied. An object that this plan passes to another resource stays
	// in service.
	Plan string
	// Undo reverts a Put of the owner. An object that the Put has taken over stays in service.
	Undo bool
	// Release gives up ownership, and leaves the object in service.
	Release bool
	// Origin identifies the plan if Plan is spec.AnyPlan.
	Origin Origin
}

// Origin identifies where an apply runs, as spec.PlanIntent does for a plan. Replan is the plan ID of the applying provider.
type Origin struct{ Run, Workspace, Replan string }

// header returns the headers of the origin, and those of more that have a value.
func (o Origin) header(more parameters) http.Header {
	all := parameters{"Terraform-Run": o.Run, "Terraform-Workspace": o.Workspace, "Terraform-Replan": o.Replan}
	maps.Copy(all, more)
	return all.header()
}

// Get reads an object. The error has status 404 if there is none.
func (c Collection[Spec, State]) Get(ctx context.Context, key string) (*spec.Object[Spec, State], error) {
	return c.object(ctx, c.op("read", key), request{method: http.MethodGet, path: c.path(key)})
}

// UnknownMember returns the JSON pointer of a member of an object's spec that this version does not know, and that a Put
// would therefore remove. It returns "" if there is none, or no such object.
func (c Collection[Spec, State]) UnknownMember(ctx context.Context, key string) (pointer string, _ error) {
	object, err := Collection[jsontext.Value, struct{}](c).Get(ctx, key)
	if IsStatus(err, http.StatusNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}

	pointer, err = spec.UnknownMember[Spec](object.Spec)
	if err != nil {
		return "", c.client.unexpectedResponse(c.op("read", key), http.StatusOK, err)
	}
	return pointer, nil
}

// Put creates or changes an object, and returns it as the director has stored it. The director keeps secrets that v
// omits, as long as their version stays the same.
func (c Collection[Spec, State]) Put(ctx context.Context, key string, v Spec,
	o PutOptions,
) (*spec.Object[Spec, State], error) {
	body, err := spec.EncodeWithSecrets(v)
	if err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", c.kind.Kind, key, err)
	}

	op := c.op("put", key)
	if o.DryRun {
		op = c.op("check", key)
	}
	return c.object(ctx, op, c.putRequest(key, body, spec.SecretsLeftOut(&v), o))
}

// putRequest translates the options of a Put to query parameters and headers.
func (c Collection[Spec, State]) putRequest(key string, body []byte, omitted spec.LeftOut, o PutOptions) request {
	r := request{method: http.MethodPut, path: c.path(key), body: body}
	r.query = parameters{"dry_run": flag(o.DryRun), "ungroup": flag(o.Ungroup)}.query()
	r.header = o.Origin.header(parameters{
		"Idempotency-Key":     o.IdempotencyKey,
		"Keep-Secrets":        flag(omitted != nil),
		"Peers-Elsewhere":     strings.Join(o.Elsewhere, ","),
		"Shared-VIPs":         spec.Join(o.SharedVIPs, ","),
		"Terraform-Adopt":     flag(o.Adopt),
		"Terraform-Creates":   string(o.Creates),
		"Terraform-Directors": strings.Join(o.Directors, ","),
		"Terraform-Owner":     o.Owner,
		"Trackers-May-Fail":   flag(o.TrackersMayFail),
	})

	if o.Verify {
		c.client.verify(&r)
		// Even a dry run waits for a check script to finish.
		if c.kind.Kind == spec.KindCheckScript {
			r.minTimeout = trialTimeouts * c.client.timeout
		}
	}
	if o.CreateOnly {
		r.header.Set("If-None-Match", "*")
	}
	if o.Hold > 0 {
		r.query.Set("hold", o.Hold.String())
	}
	return r
}

// Delete deletes an object. It succeeds even if the object does not exist. A real server with connections drains first, and
// Get finds it until then.
func (c Collection[Spec, State]) Delete(ctx context.Context, key string, o DeleteOptions) error {
	_, err := c.Destroy(ctx, key, o)
	return err
}

// Delete is Collection.Delete for an object of any kind.
func (c *Client) Delete(ctx context.Context, kind spec.Kind, key string, o DeleteOptions) error {
	for _, info := range spec.ObjectKinds() {
		if info.Kind == kind {
			return Collection[struct{}, struct{}]{c, info}.Delete(ctx, key, o)
		}
	}
	return fmt.Errorf("delete %s %s: this version does not support that kind of object", kind, key)
}

// Deletion is a director's response to the delete of a Terraform resource.
type Deletion struct {
	// Kept is why the director kept the object, or "".
	Kept spec.KeptReason
	// StillUsed is spec.DescribeReferrers for the references that the plan leaves in place, or "".
	StillUsed string
}

// Destroy is Delete for a Terraform resource.
func (c Collection[Spec, State]) Destroy(ctx context.Context, key string, o DeleteOptions) (Deletion, error) {
	r := request{method: http.MethodDelete, path: c.path(key), query: parameters{"cascade": flag(o.Cascade)}.query()}
	r.header = o.Origin.header(parameters{
		"If-Match":          o.IfMatch,
		"Terraform-Owner":   o.Owner,
		"Terraform-Plan":    o.Plan,
		"Terraform-Release": flag(o.Release),
		"Terraform-Undo":    flag(o.Undo),
	})
	if o.Verify {
		c.client.verify(&r)
	}
	if o.Drain != nil {
		r.query.Set("drain", o.Drain.String())
	}

	var received http.Header
	r.received = &received
	op := c.op("delete", key)
	err := c.client.whileStarting(ctx, op, func() error { return c.client.call(ctx, op, r, nil) })
	return Deletion{Kept: spec.KeptReason(received.Get("Terraform-Kept")), StillUsed: received.Get("Terraform-Still-Used")}, err
}

// Rename renames an object without interrupting service. It is idempotent. The error has status 409 if the name is taken or
// the object has a different owner. With dryRun, nothing changes.
func (c Collection[Spec, State]) Rename(ctx context.Context, key, to, owner string, dryRun bool) error {
	r := request{method: http.MethodPost, path: c.path(key, "rename"), query: parameters{"to": to, "dry_run": flag(dryRun)}.query(),
		header: parameters{"Terraform-Owner": owner}.header()}
	return c.client.call(ctx, c.op("rename", key), r, nil)
}

func (c Collection[Spec, State]) object(ctx context.Context, op string, r request) (*spec.Object[Spec, State], error) {
	var object spec.Object[Spec, State]
	if err := c.client.whileStarting(ctx, op, func() error { return c.client.call(ctx, op, r, &object) }); err != nil {
		return nil, err
	}
	if object.ETag == "" {
		return nil, c.client.unexpectedResponse(op, http.StatusOK, errors.New("no etag"))
	}
	return &object, nil
}

func (c Collection[Spec, State]) op(verb, key string) string {
	return fmt.Sprintf("%s %s %s", verb, c.kind.Kind, key)
}
