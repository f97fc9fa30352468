package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRenameKeepsChildrenAndReferences(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.busy = true
	f.wantAsResource(t, http.StatusCreated, "PUT", instancePath+"?owner=i", instance)
	f.wantAsResource(t, http.StatusCreated, "PUT", servicePath+"?owner=v", strings.Replace(service, "{", `{"follow":"web",`, 1))
	f.wantAsResource(t, http.StatusCreated, "PUT", serverURL+"?owner=a", server)
	f.wantAsResource(t, http.StatusOK, "PUT", instancePath+"?owner=i", strings.Replace(instance, "{", `{"track_virtual_servers":{"web":{"weight":-9}},`, 1))
	f.wantAsResource(t, http.StatusCreated, "PUT", settingsPath, strings.Replace(settings, `"eth0"`, `"eth0","follow":"web"`, 1))

	f.want(t, http.StatusOK, "POST", servicePath+"/rename?to=www&dry_run=true", "")
	if f.store.Desired().VirtualServers["www"].Port != 0 {
		t.Fatal("a dry run has changed the name")
	}
	f.want(t, http.StatusConflict, "POST", servicePath+"/rename?to=www", "", "Terraform-Owner", "other")
	for range 2 { // the client retries after a lost response
		f.want(t, http.StatusOK, "POST", servicePath+"/rename?to=www", "", "Terraform-Owner", "v")
		f.want(t, http.StatusOK, "POST", instancePath+"/rename?to=outside", "", "Terraform-Owner", "i")
	}
	d := f.store.Desired()
	if len(d.VirtualServers) != 1 || len(d.RealServers["www"]) != 1 || d.Drains.Count() != 0 || len(d.VRRPInstances) != 1 {
		t.Fatalf("after the renames: %+v", d)
	}
	if d.VirtualServers["www"].Follow != "outside" || d.IPVSSettings.ConnectionSync.Follow != "outside" ||
		d.VRRPInstances["outside"].TrackVirtualServers["www"].Weight != -9 {
		t.Errorf("references have former names: %+v", d)
	}
	for kind, owner := range map[spec.Kind]string{spec.KindVirtualServer: "v", spec.KindVRRPInstance: "i"} {
		name := map[spec.Kind]string{spec.KindVirtualServer: "www", spec.KindVRRPInstance: "outside"}[kind]
		if is := d.Ownerships.Get(kind, name); is.Owner != owner {
			t.Errorf("%s %s belongs to %q", kind, name, is.Owner)
		}
	}
	if is := d.Ownerships.Get(spec.KindRealServer, "www/192.0.2.21:80"); is.Owner != "a" {
		t.Errorf("the real server belongs to %q", is.Owner)
	}
}

func TestRenameIsRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	f.want(t, http.StatusCreated, "PUT", "/v1/virtual-servers/mail", strings.Replace(service, ":80", ":25", 1))
	for target, want := range map[string]struct {
		status int
		text   string
	}{
		"/v1/virtual-servers/none/rename?to=www": {http.StatusNotFound, "does not exist on this director"},
		servicePath + "/rename":                  {http.StatusUnprocessableEntity, "is not a valid name"},
		servicePath + "/rename?to=mail":          {http.StatusConflict, "already exists: rename that one first"},
		servicePath + "/rename?to=Mail":          {http.StatusConflict, "differs only in case"},
	} {
		if answer := f.want(t, want.status, "POST", target, ""); !strings.Contains(answer, want.text) {
			t.Errorf("%s answered %s, want %q in it", target, answer, want.text)
		}
	}
	f.want(t, http.StatusOK, "POST", servicePath+"/rename?to=Web", "") // the name conflicts only with the object itself
}
