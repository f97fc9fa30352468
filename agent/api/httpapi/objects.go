package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// objectOutput is the output of GET and PUT.
type objectOutput[Spec, State any] struct {
	Status   int
	ETag     string `header:"ETag"`
	StagedBy string `header:"Staged-By" doc:"after a write that is staged: the virtual servers that keep their previous configuration, and by which rule, such as web=incomplete_plan"`
	Body     spec.Object[Spec, State]
}

// NamePath is the path of an object that has a name. It is exported, like the other parts of an input, because huma
// ignores unexported ones.
type NamePath struct {
	Name string `path:"name" doc:"name of the object"`
}

// ServerPath is the path of a real server: the name of its service, and its address:port.
type ServerPath struct {
	Name   string `path:"name" doc:"name of the virtual server"`
	Server string `path:"server" doc:"address:port in canonical form: 192.0.2.21:80, [2001:db8::1]:80"`
}

// SettingsPath is the path of the IPVS settings. Each director has one such object.
type SettingsPath struct{}

func (p NamePath) key() string { return p.Name }

func (SettingsPath) key() string { return spec.IPVSSettingsKey }

func (p ServerPath) key() string { return p.Name + "/" + p.Server }

// ApplyOrigin has the headers by which the agent finds the plan notes of a request without a plan ID.
type ApplyOrigin struct {
	Run       string `header:"Terraform-Run" doc:"same as run in a plan note"`
	Workspace string `header:"Terraform-Workspace" doc:"same as workspace in a plan note"`
	Replan    string `header:"Terraform-Replan" doc:"ID under which this apply plans again: those notes are ignored and deleted"`
}

// PutOptions are the parameters, the headers and the body of a PUT.
type PutOptions struct {
	DryRun          bool   `query:"dry_run" doc:"validate the request without changing anything; unresolved references are listed separately"`
	IfMatch         string `header:"If-Match" doc:"one or more ETags; 412 if the object has none of them"`
	IfNoneMatch     string `header:"If-None-Match" doc:"* to create only, or ETags; 412 if the object has one of them"`
	IdempotencyKey  string `header:"Idempotency-Key" doc:"for a create: a retry with the same key succeeds"`
	Owner           string `header:"Terraform-Owner" doc:"ID of the Terraform resource that owns the object from now on, unless it has another owner. With If-None-Match, an object that its owner is transferring is taken over"`
	Adopt           bool   `header:"Terraform-Adopt" doc:"with an owner: take over the object even if it has another owner"`
	Directors       string `header:"Terraform-Directors" maxLength:"4096" doc:"with an owner: comma-separated names of the directors that get the object, unless all do"`
	KeepSecrets     bool   `header:"Keep-Secrets" doc:"respond with 422 if an omitted secret has a version and no secret is stored. With or without this header, an omitted secret is kept until its version changes"`
	Creates         string `header:"Terraform-Creates" doc:"same as creates in a plan note, with all attributes"`
	Verify          bool   `header:"Verify-Change" doc:"try the change first, and respond with 409 if it would stop traffic that the director can serve now"`
	TrackersMayFail bool   `header:"Trackers-May-Fail" doc:"with Verify-Change: accept a tracker that fails on this director, because another director can serve"`
	ApplyOrigin
	RawBody []byte `contentType:"application/json"`
}

// DeleteOptions are the parameters and headers of a DELETE.
type DeleteOptions struct {
	DryRun      bool   `query:"dry_run" doc:"validate the request without changing anything"`
	IfMatch     string `header:"If-Match" doc:"one or more ETags; 412 if the object has none of them"`
	IfNoneMatch string `header:"If-None-Match" doc:"ETags; 412 if the object has one of them; * matches any"`
	Cascade     bool   `query:"cascade" doc:"for a virtual server: also delete its real servers, without draining them"`
	Owner       string `header:"Terraform-Owner" doc:"ID of the Terraform resource that owns the object. An object with another owner is kept, and the request succeeds. A virtual server that still has real servers is deleted with the last one"`
	Plan        string `header:"Terraform-Plan" doc:"with an owner: the plan that this request belongs to. An object that the plan transfers to another resource stays in service; * if the ID is not known"`
	Undo        bool   `header:"Terraform-Undo" doc:"with an owner: undo its PUT. An object that the PUT took over stays in service"`
	Release     bool   `header:"Terraform-Release" doc:"with an owner: give up ownership and leave the object in service, because its VIPs are about to move"`
	Drain       string `query:"drain" doc:"for a real server: how long to wait for its connections, overriding drain_timeout; 0s closes them immediately"`
	Verify      bool   `header:"Verify-Change" doc:"keep a real server in service until the replacements in its Terraform plan are healthy"`
	ApplyOrigin
}

type (
	namePut struct {
		NamePath
		PutOptions
	}
	nameDelete struct {
		NamePath
		DeleteOptions
	}
	anycastPut struct {
		NamePath
		PutOptions
		VIPOptions
		Elsewhere string `header:"Peers-Elsewhere" doc:"comma-separated BGP peers that this director may lack, as long as it has another peer of the address"`
	}
	settingsPut struct {
		SettingsPath
		PutOptions
	}
	settingsDelete struct {
		SettingsPath
		DeleteOptions
	}
	serverPut struct {
		ServerPath
		PutOptions
		Ungroup bool `query:"ungroup" doc:"if the real servers of the virtual server are a group, dissolve the group and keep each server unchanged"`
	}
	serverDelete struct {
		ServerPath
		DeleteOptions
	}
)

func (o PutOptions) request() (request, []byte) {
	return request{
		dryRun:          o.DryRun,
		verify:          o.Verify,
		trackersMayFail: o.TrackersMayFail,
		ifMatch:         entityTags(o.IfMatch),
		ifNoneMatch:     entityTags(o.IfNoneMatch),
		idempotencyKey:  o.IdempotencyKey,
		keepSecrets:     o.KeepSecrets,
		resource: ownership.Resource{
			ID:        o.Owner,
			Adopt:     o.Adopt,
			Creates:   spec.Fingerprint(o.Creates),
			Directors: o.Directors,
			Run:       o.Run,
			Workspace: o.Workspace,
			Replan:    o.Replan,
		},
	}, o.RawBody
}

func (in serverPut) request() (request, []byte) {
	r, body := in.PutOptions.request()
	r.ungroup = in.Ungroup
	return r, body
}

func (in anycastPut) request() (request, []byte) {
	r, body := in.PutOptions.request()
	r.sharedVIPs = in.shared
	r.elsewhere = strings.Split(in.Elsewhere, ",")
	return r, body
}

func (o DeleteOptions) request() (request, error) {
	drain, err := parseDrainTimeout(o.Drain)
	return request{
		dryRun:      o.DryRun,
		cascade:     o.Cascade,
		verify:      o.Verify,
		drain:       drain,
		ifMatch:     entityTags(o.IfMatch),
		ifNoneMatch: entityTags(o.IfNoneMatch),
		resource: ownership.Resource{
			ID:        o.Owner,
			Plan:      o.Plan,
			Undo:      o.Undo,
			Releases:  o.Release,
			Run:       o.Run,
			Workspace: o.Workspace,
			Replan:    o.Replan,
		},
	}, err
}

// deleteOutput is the output of DELETE: 204, or 202 for an object that drains.
type deleteOutput struct {
	Status    int
	StagedBy  string `header:"Staged-By" doc:"after a write that is staged: the virtual servers that keep their previous configuration, and by which rule, such as web=incomplete_plan"`
	Kept      string `header:"Terraform-Kept" doc:"with an owner: why the object was not deleted: transferred, unknown_plan, other_owner or has_servers"`
	StillUsed string `header:"Terraform-Still-Used" doc:"with a plan: describes the objects that refer to the deleted one, unless that plan removes their references"`
}

// putInput and deleteInput are the inputs of a kind's PUT and DELETE.
type (
	putInput interface {
		hasKey
		request() (request, []byte)
	}
	deleteInput interface {
		hasKey
		request() (request, error)
	}
)

// id returns the kind as it appears in operation IDs: bgp-peer.
func (k objectKind[Spec, State]) id() string { return strings.ReplaceAll(string(k.Kind), "_", "-") }

// registerNamed adds all routes of a kind whose key is a name.
func registerNamed[Put putInput, Spec, State any](h huma.API, a *api, k objectKind[Spec, State]) {
	registerKind[NamePath, Put, nameDelete](h, a, k)
	registerList(h, a, k)
	if k.Renamable {
		registerRename(h, a, k)
	}
}

// registerKind adds the routes GET, PUT and DELETE of a kind.
func registerKind[Path hasKey, Put putInput, Delete deleteInput, Spec, State any](h huma.API, a *api, k objectKind[Spec, State]) {
	id, path := k.id(), k.Route
	one, tags := "a "+k.Kind.String(), []string{k.Kind.String() + "s"}
	if k.Kind == spec.KindIPVSSettings { // each director has one
		one, tags = "the "+k.Kind.String(), []string{k.Kind.String()}
	}

	huma.Register(h, huma.Operation{
		OperationID: "get-" + id, Method: http.MethodGet, Path: path, Tags: tags, Summary: "Read " + one,
	}, func(ctx context.Context, in *Path) (*objectOutput[Spec, State], error) {
		return k.get(ctx, a, (*in).key())
	})

	put := huma.Operation{
		OperationID: "put-" + id, Method: http.MethodPut, Path: path, Tags: tags, Summary: "Create or change " + one,
		MaxBodyBytes: cmp.Or(k.maxBody, MaxBody), SkipValidateBody: true,
		RequestBody: &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{}},
	}
	huma.Register(h, put, func(ctx context.Context, in *Put) (*objectOutput[Spec, State], error) {
		r, body := (*in).request()
		return k.put(ctx, a, (*in).key(), body, r)
	})
	// spec.Decode reads the body, so that there is one validation. The schema is only for the OpenAPI document.
	put.RequestBody.Content["application/json"].Schema = h.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Spec](),
		true, id)

	deletion := huma.Operation{
		OperationID: "delete-" + id, Method: http.MethodDelete, Path: path, Tags: tags, Summary: "Delete " + one,
		DefaultStatus: http.StatusNoContent,
	}
	if k.draining != nil {
		deletion.Responses = map[string]*huma.Response{
			"202": {Description: "its connections are still draining: the deletion is complete when GET returns 404"},
		}
	}
	huma.Register(h, deletion, func(ctx context.Context, in *Delete) (*deleteOutput, error) {
		r, err := (*in).request()
		if err != nil {
			return nil, err
		}
		return k.delete(ctx, a, (*in).key(), r)
	})
}

type hasKey interface{ key() string }

type listOutput[Spec, State any] struct {
	Body map[string]spec.Object[Spec, State]
}

func registerList[Spec, State any](h huma.API, a *api, k objectKind[Spec, State]) {
	path := strings.TrimSuffix(k.Route, "/{name}")
	huma.Register(h, huma.Operation{
		OperationID: "list-" + strings.TrimPrefix(path, "/v1/"), Method: http.MethodGet, Path: path, Tags: []string{k.Kind.String() + "s"},
		Summary: "Read all " + k.Kind.String() + "s, by name",
	}, func(ctx context.Context, _ *struct{}) (*listOutput[Spec, State], error) {
		d, status := a.store.Desired(), a.director.Status(ctx)
		objects := map[string]spec.Object[Spec, State]{}
		for _, key := range k.Keys(d) {
			v, _ := k.Find(d, key)
			objects[key] = spec.NewObject(v, k.State(status, key))
		}
		return &listOutput[Spec, State]{Body: objects}, nil
	})
}
