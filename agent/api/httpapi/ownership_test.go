package httpapi

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// moveIntent starts the note of a move, and plannedCreate is the query of the create that completes it.
	moveIntent    = `{"plan":"p1","workspace":"A","destroys":true,"keeps":true,"creates":"x",`
	plannedCreate = "&workspace=A&creates=x"

	transferOfServer = moveIntent + `"kind":"real_server","key":"web/192.0.2.21:80","owner":"a"}`
)

// wantAsResource is want for a Terraform resource. The query has what is sent in headers.
func (f *fixture) wantAsResource(t *testing.T, status int, method, target, body string, headers ...string) {
	t.Helper()
	path, query, _ := strings.Cut(target, "?")
	for parameter := range strings.SplitSeq(query, "&") {
		if name, value, ok := strings.Cut(parameter, "="); ok {
			headers = append(headers, "Terraform-"+strings.ToUpper(name[:1])+name[1:], value)
		}
	}
	f.want(t, status, method, path, body, headers...)
}

// serves fails the test unless the server gets connections.
func (f *fixture) serves(t *testing.T, after string) {
	t.Helper()
	d := f.store.Desired()
	if d.RealServers.Count() != 1 || d.Drains.Count() != 0 {
		t.Errorf("%s: %d servers, %d drains", after, d.RealServers.Count(), d.Drains.Count())
	}
}

// A rename is a create and a delete in any order, and the server stays in service throughout.
func TestTransferredObjectStaysInService(t *testing.T) {
	t.Parallel()
	create := func(t *testing.T, f *fixture) {
		f.wantAsResource(t, http.StatusOK, "PUT", serverURL+"?owner=b"+plannedCreate, server, "If-None-Match", "*")
		f.serves(t, "create")
	}
	destroy := func(t *testing.T, f *fixture) {
		f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a&plan=p1", "")
		f.serves(t, "destroy")
	}
	for name, halves := range map[string][]func(*testing.T, *fixture){
		"create first": {create, destroy}, "destroy first": {destroy, create},
		"destroyed twice": {destroy, destroy, create}, "created twice": {destroy, create, create, destroy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.busy = true
			f.wantAsResource(t, http.StatusCreated, "PUT", servicePath, service)
			f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
			f.wantAsResource(t, http.StatusOK, "POST", planNotesPath, transferOfServer)
			for _, half := range halves {
				half(t, f)
			}
			if got := f.store.Desired().Ownerships.Get(spec.KindRealServer, "web/192.0.2.21:80"); got.Owner != "b" ||
				got.Released {
				t.Errorf("it belongs to %+v", got)
			}
			f.wantAsResource(t, http.StatusAccepted, "DELETE", serverURL+"?owner=b&plan=p2", "")
		})
	}
}

func TestOnlyTheOwnerDeletesAnObject(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath, service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusPreconditionFailed, "PUT", serverURL+"?owner=b", server, "If-None-Match", "*")
	// an update takes over nothing
	f.wantAsResource(t, http.StatusOK, "PUT", serverURL+"?owner=b", strings.Replace(server, "{", `{"upper_threshold":9,`, 1))
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=b", "")
	f.serves(t, "a delete by another resource")
	f.wantAsResource(t, http.StatusOK, "PUT", serverURL+"?owner=b&adopt=true", server)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a", "")
	f.serves(t, "a delete by the resource that had it before")
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=b&undo=true", "")
	f.serves(t, "the end of a create that had taken it over")
	f.wantAsResource(t, http.StatusOK, "PUT", serverURL+"?owner=c", server, "If-None-Match", "*") // it has no owner
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=c", "")
	if d := f.store.Desired(); d.RealServers.Count() != 0 || len(d.Ownerships["real_server web"]) != 0 {
		t.Errorf("after its owner deleted it: %+v", d)
	}
	// A request without an owner comes from an operator.
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL, "")
	// An object without an owner belongs to any resource that has it in its state.
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL, server)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a", "")
	if n := f.store.Desired().RealServers.Count(); n != 0 {
		t.Errorf("%d servers are left", n)
	}
}

func TestVirtualServerDestroyedFirstGoesWithItsLastServer(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", servicePath+"?owner=v", "")
	f.serves(t, "destroy of the virtual server")
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a", "")
	if d := f.store.Desired(); len(d.VirtualServers) != 0 || len(d.Ownerships) != 0 {
		t.Errorf("left: %+v", d)
	}
	// A released server without a new owner is deleted.
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusOK, "POST", planNotesPath, transferOfServer)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a&plan=p1", "")
	f.serves(t, "destroy of a server that passes on")
	f.wantAsResource(t, http.StatusNoContent, "DELETE", servicePath+"?owner=v", "")
	if d := f.store.Desired(); len(d.VirtualServers) != 0 || len(d.Ownerships) != 0 {
		t.Errorf("left: %+v", d)
	}
	// A server that another resource wants stays.
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", servicePath+"?owner=v", "")
	f.wantAsResource(t, http.StatusOK, "PUT", servicePath, service)
	f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a", "")
	f.wantAsResource(t, http.StatusOK, "GET", servicePath, "")
}

func TestInvalidTransferIsRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantAsResource(t, http.StatusNotFound, "POST", planNotesPath, transferOfServer)
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath, service)
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=b", server)
	f.wantAsResource(t, http.StatusConflict, "POST", planNotesPath, transferOfServer)
	f.wantAsResource(t, http.StatusUnprocessableEntity, "POST", planNotesPath, `{"kind":"real_server","key":"web/192.0.2.21:80"}`)
	f.wantAsResource(t, http.StatusBadRequest, "PUT", serverURL+"?owner=/", server)
	f.wantAsResource(t, http.StatusBadRequest, "DELETE", serverURL+"?owner=a&plan=/", "")
}

// A rename in Terraform does not change the service for the kernel or for clients, so nothing is removed.
func TestRenamedVirtualServerKeepsItsService(t *testing.T) {
	t.Parallel()
	const renamed, transfer = "/v1/virtual-servers/www", moveIntent + `"kind":"virtual_server","key":"web","owner":"v"}`
	for name, destroyed := range map[string]bool{"create first": false, "destroy first": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.busy = true
			f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", service)
			f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
			f.wantAsResource(t, http.StatusCreated, "PUT", strings.Replace(serverURL, "21:", "22:", 1)+"?owner=b", server)
			f.wantAsResource(t, http.StatusConflict, "PUT", renamed+"?owner=w"+plannedCreate, service, "If-None-Match", "*")
			f.wantAsResource(t, http.StatusOK, "POST", planNotesPath, transfer)
			f.wantAsResource(t, http.StatusOK, "POST", planNotesPath, transferOfServer)
			if destroyed {
				f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a&plan=p1", "")
				f.wantAsResource(t, http.StatusNoContent, "DELETE", servicePath+"?owner=v&plan=p1", "")
			}
			f.wantAsResource(t, http.StatusOK, "PUT", renamed+"?owner=w"+plannedCreate, service, "If-None-Match", "*")
			f.wantAsResource(t, http.StatusNoContent, "DELETE", serverURL+"?owner=a&plan=p1", "")
			f.wantAsResource(t, http.StatusOK, "PUT", strings.Replace(serverURL, "web", "www", 1)+"?owner=c"+plannedCreate, server,
				"If-None-Match", "*")
			f.wantAsResource(t, http.StatusNoContent, "DELETE", servicePath+"?owner=v&plan=p1", "")
			d := f.store.Desired()
			if len(d.VirtualServers) != 1 || len(d.RealServers["www"]) != 2 || d.Drains.Count() != 0 {
				t.Fatalf("after the rename: %+v", d)
			}
			// The other server is deleted, under the name that its resource knows.
			f.wantAsResource(t, http.StatusAccepted, "DELETE", strings.Replace(serverURL, "21:", "22:", 1)+"?owner=b&plan=p1", "")
			if d := f.store.Desired(); len(d.RealServers["www"]) != 1 {
				t.Errorf("%d servers are left", len(d.RealServers["www"]))
			}
		})
	}
}

// call is a request of an apply. A PUT is a create by the owner.
type call struct{ method, path, owner, body string }

// orders returns all orders of calls in which a virtual server is created before its real servers.
func orders(calls []call) (all [][]call) {
	if len(calls) == 0 {
		return [][]call{nil}
	}
	for i, first := range calls {
		rest := slices.Delete(slices.Clone(calls), i, i+1)
		if first.method == "PUT" &&
			slices.ContainsFunc(rest, func(c call) bool {
				return c.method == "PUT" && strings.HasPrefix(first.path, c.path+"/")
			}) {
			continue
		}
		for _, others := range orders(rest) {
			all = append(all, append([]call{first}, others...))
		}
	}
	return all
}

// apply sends the calls of a plan, and checks the service after each.
func (f *fixture) apply(t *testing.T, plan string, calls []call, check func(spec.Desired) error) {
	t.Helper()
	for i, c := range calls {
		headers := []string{"Terraform-Owner", c.owner, "If-None-Match", "*", "Terraform-Workspace", "A", "Terraform-Creates", "x"}
		if c.method == "DELETE" {
			headers = []string{"Terraform-Owner", c.owner, "Terraform-Plan", plan}
		}
		answer := f.call(t, c.method, c.path, c.body, headers...)
		body, err := io.ReadAll(answer.Body)
		if err == nil && answer.StatusCode < 300 {
			err = check(f.store.Desired())
		}
		if err != nil || answer.StatusCode >= 300 {
			t.Fatalf("call %d of %v answered %d %s: %v", i+1, calls, answer.StatusCode, body, err)
		}
	}
}

// When real servers become a group, or the other way round, Terraform destroys the ones and creates the others in any
// order.
func TestServersAndGroupReplaceEachOtherInAnyOrder(t *testing.T) {
	t.Parallel()
	const web, www = "/v1/virtual-servers/web", "/v1/virtual-servers/www"
	singles := func(service string, second int) []call {
		return []call{{"PUT", service + "/real-servers/192.0.2.21:80", "a", server},
			{"PUT", fmt.Sprintf("%s/real-servers/192.0.2.%d:80", service, second), "b", server}}
	}
	group := func(service string, second int) []call {
		return []call{{"PUT", service + "/real-servers", "g",
			fmt.Sprintf(`{"servers":{"192.0.2.21:80":{},"192.0.2.%d:80":{}}}`, second)}}
	}
	destroy := func(calls []call) (gone []call) {
		for _, c := range slices.Backward(calls) {
			gone = append(gone, call{"DELETE", c.path, c.owner, ""})
		}
		return gone
	}
	passes := func(kind, key, more string) string {
		return moveIntent + fmt.Sprintf(`"kind":%q,"key":%q,"owner":%s}`, kind, key, more)
	}
	imported := func(kind, key string) string { // from a plan that was never applied
		return fmt.Sprintf(`{"plan":"p","workspace":"A","kind":%q,"key":%q,"manages":"import"}`, kind, key)
	}
	toGroup := []string{imported("real_server", "web/192.0.2.21:80"), passes("real_server", "web/192.0.2.21:80", `"a"`),
		passes("real_server", "web/192.0.2.22:80", `"b"`)}
	toSingles := []string{imported("real_server_group", "web"),
		passes("real_server_group", "web", `"g","ungroup":true`), passes("real_server", "web/192.0.2.21:80", `"g"`)}
	for name, test := range map[string]struct {
		is, next  []call // of the objects of the virtual server
		transfers []string
		service   string // path of the virtual server after the apply
	}{
		"servers to a group":          {singles(web, 22), group(web, 23), toGroup, web},
		"a group to servers":          {group(web, 22), singles(web, 23), toSingles, web},
		"servers to a group, renamed": {singles(web, 22), group(www, 23), toGroup, www},
		"a group to servers, renamed": {group(web, 22), singles(www, 23), toSingles, www},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			is, next := append([]call{{"PUT", web, "v", service}}, test.is...), test.next
			changes := slices.Concat(destroy(test.is), destroy(test.is[:1]), next)
			if test.service == www {
				next = append([]call{{"PUT", www, "w", service}}, next...)
				changes = append(destroy(is), next...)
				test.transfers = append(test.transfers, passes("virtual_server", "web", `"v"`))
			} else {
				next = append(is[:1:1], next...)
			}
			anything := func(spec.Desired) error { return nil }
			served := func(d spec.Desired) error {
				for _, servers := range d.RealServers {
					if _, serves := servers[netip.MustParseAddrPort("192.0.2.21:80")]; serves {
						return nil
					}
				}
				return errors.New("the server that stays is out of service")
			}
			for _, order := range orders(changes) {
				f.busy = true
				f.apply(t, "p0", is, anything)
				for _, transfer := range test.transfers {
					f.wantAsResource(t, http.StatusOK, "POST", planNotesPath, transfer)
				}
				f.apply(t, "p1", order, served)
				if d := f.store.Desired(); d.RealServers.Count() != 2 || d.Drains.Count() != 1 ||
					len(d.Groups) == len(test.next)-1 {
					t.Errorf("after %v: %+v", order, d)
				}
				f.busy = false
				f.apply(t, "p2", destroy(next), anything)
				if d := f.store.Desired(); d.Objects()+len(d.Groups)+d.Drains.Count()+len(d.Ownerships) != 0 {
					t.Fatalf("after %v and the destroy: %+v", order, d)
				}
			}
		})
	}
}
