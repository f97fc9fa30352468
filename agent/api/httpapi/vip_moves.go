package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func registerVIPMoves(h huma.API, a *api) {
	type input struct {
		ApplyOrigin
		Plan string `header:"Terraform-Plan" doc:"ID of the plan that is being applied, if it is known"`
	}
	type output struct{ Body spec.VIPMoves }
	huma.Register(h, huma.Operation{
		OperationID: "list-vip-moves", Method: http.MethodGet, Path: "/v1/vip-moves", Tags: []string{"director"},
		Summary: "List the VIPs that the caller's Terraform plan moves between objects, and those that two objects have",
	}, func(_ context.Context, in *input) (*output, error) {
		apply := ownership.Resource{Plan: in.Plan, Run: in.Run, Workspace: in.Workspace, Replan: in.Replan}
		return &output{spec.VIPMoves{Moves: apply.VIPMoves(a.store.Desired())}}, nil
	})
}

// vipKind is a kind whose addresses can move to another object.
func vipKind[Spec, State any](kind *spec.Descriptor[Spec, State], vips func(Spec) []netip.Addr) objectKind[Spec, State] {
	k := plainKind(kind)
	k.fit = func(d spec.Desired, name string, v Spec, r request) spec.Fit {
		return kind.Fit(d.Sharing(r.sharedVIPs), name, v)
	}
	k.prepare = func(d spec.Desired, name string, v Spec, r request) (spec.Desired, []spec.Change) {
		return d, r.resource.ForgetVIPNotes(d, k.Kind.Named(name), vips(v))
	}
	return k
}

// VIPOptions are the headers of a PUT of a VRRP instance or an anycast address.
type VIPOptions struct {
	SharedVIPs string `header:"Shared-VIPs" doc:"comma-separated addresses that may also be in another object, from which they are moving"`
	shared     []netip.Addr
}

// Resolve parses the headers.
func (o *VIPOptions) Resolve(huma.Context) []error {
	o.shared = nil
	for field := range strings.FieldsFuncSeq(o.SharedVIPs, func(r rune) bool { return r == ',' || r == ' ' }) {
		vip, err := netip.ParseAddr(field)
		if err != nil {
			return []error{&huma.ErrorDetail{Location: "header.Shared-VIPs", Message: "write IP addresses, such as 192.0.2.100,192.0.2.101"}}
		}
		o.shared = append(o.shared, vip)
	}
	return nil
}
