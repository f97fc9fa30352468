package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// planAsReader makes a plan that is never applied. The rules show whether it has any effect.
func (r *runner) planAsReader(ctx context.Context, c edit.Config) error {
	t, err := r.site.Terraform(Reader)
	if err != nil {
		return err
	}
	if err := t.Write(c.HCL()); err != nil {
		return err
	}
	r.logf("the reader's plan\n%s", t.SavePlan(ctx).Output)
	return nil
}

// claimAsReader plans the import of each unmanaged object, which must not hide it from the admin.
func (r *runner) claimAsReader(ctx context.Context, d *node) error {
	before, errBefore := d.snapshot(ctx)
	for _, o := range before.Unmanaged {
		r.send(ctx, d, Reader, http.MethodPost, "/v1/plan-notes", fmt.Sprintf(`{"kind":%q,"key":%q,"plan":"p","manages":"state"}`, string(o.Kind), o.Name))
	}
	time.Sleep(time.Second) // for a new snapshot
	after, errAfter := d.snapshot(ctx)
	if err := errors.Join(errBefore, errAfter); err != nil || len(after.Unmanaged) >= len(before.Unmanaged) {
		return err
	}
	return overreachError{fmt.Errorf("the reader has hidden an unmanaged object on %s", d.name)}
}

// probedServer matches the real server in a rejection, which varies between equal requests.
var probedServer = regexp.MustCompile(`192\.0\.2\.2\d:\d+`)

// guessAsReader tries changes of the web service with the right password of its health check and with a wrong one. The
// responses must be the same.
func (r *runner) guessAsReader(ctx context.Context, d *node, c edit.Config) error {
	s, err := d.snapshot(ctx)
	if err != nil {
		return err
	}
	name := c.Targets()[edit.EditedService].Name
	service := s.VirtualServers[name].Spec
	for _, service.ForwardingMethod = range []spec.ForwardingMethod{spec.DirectRouting, spec.NAT, spec.Tunnel} {
		var responses []string
		for _, service.HealthCheck.HTTP.BasicAuth.Password = range []spec.Secret{"secret", "guess"} {
			body, errBody := spec.EncodeWithSecrets(service)
			status, response, err := d.Call(ctx, Reader, http.MethodPut, "/v1/virtual-servers/"+name+"?dry_run=true", string(body), http.Header{"Verify-Change": {"true"}})
			if err := errors.Join(err, errBody); err != nil {
				return err
			}
			if succeeded(status) {
				response = "accepted" // the rest has live counters
			}
			responses = append(responses, probedServer.ReplaceAllString(response, "SERVER"))
		}
		if responses[0] != responses[1] {
			return overreachError{fmt.Errorf("the reader can tell the right password from a wrong one: %q", responses)}
		}
	}
	return nil
}

// applyAsTeam adds a server to the web service from a second state, and later removes it.
func (r *runner) applyAsTeam(ctx context.Context, f edit.Fault, c edit.Config) error {
	t, err := r.site.Terraform(Team)
	if err != nil {
		return err
	}
	web, directors := c.Targets()[edit.EditedService], t.Directors()
	server := fmt.Sprintf("resource \"lvs_real_server\" \"team\" {\n virtual_server = %q\n address = %q\n port = %d\n}\n",
		web.Name, HostAddress(40), web.Endpoint.Port())
	apply := func(hcl string) error {
		if err := t.Write(hcl); err != nil {
			return err
		}
		result := t.Apply(ctx, false, func() {})
		if r.logf("the team's apply\n%s", result.Output); result.Err != nil {
			return ignoredError{errors.New("the team's apply failed: " + result.firstError())}
		}
		return nil
	}
	if f.Target == 2 {
		t.Setenv("LVS_DIRECTORS", directors+",retired=https://"+HostAddress(19).String()+":8443")
		t.Setenv("LVS_ON_UNREACHABLE", "warn")
	}
	err = apply(server)
	time.Sleep(f.Lasts)
	t.Setenv("LVS_DIRECTORS", directors)
	if !r.step.Has(obstacles...) {
		return cmp.Or(err, apply(""))
	}
	_ = apply("") // it may fail halfway, so the admin cleans up
	for _, d := range r.directors {
		if err := r.undo(ctx, d, serverPath(c, netip.AddrPortFrom(HostAddress(40), web.Endpoint.Port()).String())); err != nil {
			return err
		}
	}
	return nil
}

// requestAsTeam sends a limited token's requests twice. Those within its limits must cost no traffic, and the others must
// fail. The admin first adds a server that is in the team's network, but has an attribute that the team may not set.
func (r *runner) requestAsTeam(ctx context.Context, d *node, f edit.Fault, c edit.Config) (err error) {
	foreign := c.Targets()[edit.EditedService].Servers[0].Address
	path := func(host byte) string {
		return serverPath(c, netip.AddrPortFrom(HostAddress(host), foreign.Port()).String())
	}
	forbidden := []string{serverPath(c, foreign.String())}
	if len(r.step.Edits) == 0 && !r.step.Has(obstacles...) &&
		succeeded(r.send(ctx, d, Admin, http.MethodPut, path(41), `{"weight":0,"on_failure":"quiesce"}`)) {
		forbidden = append(forbidden, path(41))
		defer func() { err = cmp.Or(err, r.undo(ctx, d, path(41))) }()
		if err := r.claimAsReader(ctx, d); err != nil {
			return err
		}
	}
	for _, pause := range []time.Duration{0, f.Lasts} {
		time.Sleep(pause)
		r.send(ctx, d, Team, http.MethodDelete, path(40), "")
		for _, server := range forbidden {
			for _, request := range [][3]string{{http.MethodPost, server + "/drain"}, {http.MethodPut, server, `{"weight":0}`}, {http.MethodDelete, server}} {
				for _, as := range []Credential{Team, Reader} {
					if succeeded(r.send(ctx, d, as, request[0], request[1], request[2])) {
						return overreachError{fmt.Errorf("%s accepted %s %s from the %s", d.name, request[0], request[1], as)}
					}
				}
			}
		}
	}
	return nil
}
