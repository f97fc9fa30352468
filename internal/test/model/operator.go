package model

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// retryTimeout is how long an actor repeats what has to succeed. It exceeds every fault.
const retryTimeout = 3 * time.Minute

// send sends a request, and returns its status, or 0 if there is no response.
func (r *runner) send(ctx context.Context, d *node, as Credential, method, path, body string) int {
	status, response, err := d.Call(ctx, as, method, path, body, nil)
	r.logf("%s on %s: %s %s: %d %.300s %v", as, d.name, method, path, status, response, err)
	return status
}

func succeeded(status int) bool { return status/100 == 2 }

// undo deletes what is at some paths, as soon as the director can do that.
func (r *runner) undo(ctx context.Context, d *node, paths ...string) error {
	return eventually(ctx, retryTimeout, func() error {
		for _, path := range slices.Compact(slices.Clone(paths)) {
			if status := r.send(ctx, d, Admin, http.MethodDelete, path, ""); !succeeded(status) && status != http.StatusNotFound {
				return ignoredError{fmt.Errorf("DELETE %s on %s keeps failing with status %d", path, d.name, status)}
			}
		}
		return nil
	})
}

// failOver moves the VIP off a director for a while. The director must reject the request if only it has one of the VIP's services.
func (r *runner) failOver(ctx context.Context, d *node, f edit.Fault, t edit.Transition) error {
	held, _ := d.Holds(t.Prepared.Targets()[edit.EditedService].Endpoint.Addr())
	accepted := succeeded(r.send(ctx, d, Admin, http.MethodPost, t.Prepared.Carrier()+"/failover", ""))
	time.Sleep(f.Lasts)
	if err := r.undo(ctx, d, t.Prepared.Carrier()+"/failover", t.Edited.Carrier()+"/failover"); err != nil {
		return err
	}
	for _, s := range t.Prepared.Services() {
		if accepted && (held || r.topology == edit.Anycast) && slices.Equal(s.Directors, []string{d.name}) && !r.step.Has(obstacles...) && len(r.step.Edits) == 0 {
			return ignoredError{fmt.Errorf("the failover of %s abandoned the service %s", d.name, s.Name)}
		}
	}
	return nil
}

func serverPath(c edit.Config, server string) string {
	return "/v1/virtual-servers/" + c.Targets()[edit.EditedService].Name + "/real-servers/" + server
}

// takeOut drains or deletes a real server on every director. Where that succeeds, the server must get no new clients,
// unless Terraform has created it again.
func (r *runner) takeOut(ctx context.Context, f edit.Fault, t edit.Transition) error {
	server, web := serverOf(f, t).String(), t.Prepared.Targets()[edit.EditedService]
	method, suffix := http.MethodDelete, ""
	if f.Kind == edit.Drain {
		method, suffix = http.MethodPost, "/drain"
	}
	path, renamed := serverPath(t.Prepared, server), serverPath(t.Edited, server)
	errs := make([]error, len(r.directors))
	var all sync.WaitGroup
	for i, d := range r.directors {
		all.Go(func() {
			accepted := succeeded(r.send(ctx, d, Admin, method, path+suffix, ""))
			time.Sleep(f.Lasts)
			rows, _ := d.Table() // a director that is down has none
			weighted := slices.ContainsFunc(rows, func(row string) bool {
				return strings.HasPrefix(row, "TCP "+web.Endpoint.String()+" -> "+server+" ") && !strings.HasSuffix(row, " 0")
			})
			if holds, _ := d.Holds(web.Endpoint.Addr()); !accepted && weighted && holds && f.Kind == edit.Drain && r.couldLearnOf(f) {
				defer func() {
					errs[i] = ignoredError{fmt.Errorf("%s missed the drain of %s, and sends clients there", d.name, server)}
				}()
			}
			if f.Kind == edit.Drain {
				errs[i] = r.undo(ctx, d, path+suffix, renamed+suffix)
			} else {
				weighted = weighted && path == renamed && r.send(ctx, d, Admin, http.MethodGet, path, "") == http.StatusNotFound
			}
			if accepted && weighted && !r.step.Has(edit.Wipe) {
				errs[i] = ignoredError{fmt.Errorf("%s has weight on %s after %s %s", server, d.name, method, path+suffix)}
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
}

// couldLearnOf reports whether a drain's only company is one reboot, which ends well before it.
func (r *runner) couldLearnOf(drain edit.Fault) bool {
	const handover = 20 * time.Second
	return len(r.step.Faults) == 2 && len(r.step.Edits) == 0 && r.topology != edit.Anycast && r.transition.Prepared.Preempts() &&
		len(r.transition.Prepared.Carriers()) > 1 && slices.ContainsFunc(r.step.Faults, func(f edit.Fault) bool {
		return (f.Kind == edit.Shutdown || f.Kind == edit.Crash) && f.At+f.Lasts+handover < drain.At+drain.Lasts
	})
}

// object is any object of the API.
type object struct {
	Spec map[string]jsontext.Value `json:"spec"`
}

// writeWrongKey gives a backup two wrong key IDs in turn, and then the right one.
func (r *runner) writeWrongKey(ctx context.Context, d *node, f edit.Fault, c edit.Config) error {
	if active, err := d.Holds(c.Targets()[edit.EditedService].Endpoint.Addr()); active || err != nil {
		return err
	}
	instance, err := get[object](ctx, d, c.Carrier())
	if err != nil {
		return err
	}
	for _, id := range []int{7, 8, 1} {
		instance.Spec["auth_hmac"] = fmt.Appendf(nil, `{"active_key":%d,"keys":{"%[1]d":{"secret_wo":%q}}}`, id, c.HMACKey())
		body, err := json.Marshal(instance.Spec)
		if err != nil {
			return err
		}
		if status := r.send(ctx, d, Admin, http.MethodPut, c.Carrier(), string(body)); !succeeded(status) {
			return ignoredError{fmt.Errorf("PUT %s on %s: status %d", c.Carrier(), d.name, status)}
		}
		time.Sleep(f.Lasts / 3)
	}
	return nil
}

// writeAsOldProvider writes each virtual server again as its owner, without the headers that later releases have added.
func (r *runner) writeAsOldProvider(ctx context.Context, d *node) error {
	s, err := d.snapshot(ctx)
	for name, service := range s.VirtualServers {
		body, errBody := spec.Encode(service.Spec)
		owner := http.Header{"Terraform-Owner": {s.OwnershipOf(spec.KindVirtualServer, name).Owner}}
		_, _, errCall := d.Call(ctx, Admin, http.MethodPut, "/v1/virtual-servers/"+name, string(body), owner)
		err = errors.Join(err, errBody, errCall)
	}
	return err
}
