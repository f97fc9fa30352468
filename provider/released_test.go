package provider

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// testdata/released has configurations of earlier versions, by commit: with the state that the provider of that version
// left, and what the directors had then. They are written by
//
//	LVS_RELEASED=6bde822 LVS_RELEASED_PROVIDER=/directory/of/its/binary go test ./provider -run TestReleased
//
// where examples of that commit are in testdata/released/6bde822 already.

// released names a version whose set is to be written, and the directory of its provider. They are read before TestMain clears
// the environment.
var released, releasedProvider = os.Getenv("LVS_RELEASED"), os.Getenv("LVS_RELEASED_PROVIDER")

// releasedState is the file with a state, which git ignores under its usual name.
const releasedState = "state.json"

// releasedObjects are the objects of each director, as spec encodes them.
type releasedObjects map[string]directorObjects

type directorObjects struct {
	CheckScripts   map[string]spec.CheckScript     `json:"check_scripts,omitempty"`
	VRRPInstances  map[string]spec.VRRPInstance    `json:"vrrp_instances,omitempty"`
	VirtualServers map[string]spec.VirtualServer   `json:"virtual_servers,omitempty"`
	RealServers    map[string]spec.RealServer      `json:"real_servers,omitempty"`
	Groups         map[string]spec.RealServerGroup `json:"groups,omitempty"`
	IPVSSettings   *spec.IPVSSettings              `json:"ipvs_settings,omitempty"`
}

func (d *testDirector) objects() directorObjects {
	is := d.store.Desired()
	o := directorObjects{CheckScripts: is.CheckScripts, VRRPInstances: is.VRRPInstances, VirtualServers: is.VirtualServers,
		RealServers: map[string]spec.RealServer{}, Groups: map[string]spec.RealServerGroup{}, IPVSSettings: is.IPVSSettings}
	for key, server := range is.RealServers.All() {
		if group, owned := is.Group(key.VirtualServer); owned {
			o.Groups[key.VirtualServer] = group
		} else {
			o.RealServers[key.String()] = server
		}
	}
	return o
}

func (d *testDirector) restore(o directorObjects) {
	for name, v := range o.CheckScripts {
		d.change(spec.KindCheckScript, name, v)
	}
	for name, v := range o.VRRPInstances {
		d.change(spec.KindVRRPInstance, name, v)
	}
	for name, v := range o.VirtualServers {
		d.change(spec.KindVirtualServer, name, v)
	}
	for key, v := range o.RealServers {
		d.change(spec.KindRealServer, key, v)
	}
	for name, v := range o.Groups {
		d.change(spec.KindRealServerGroup, name, v)
	}
	if o.IPVSSettings != nil {
		d.change(spec.KindIPVSSettings, spec.IPVSSettingsKey, *o.IPVSSettings)
	}
}

// Configurations and states of released versions need no change.
func TestReleasedConfigurationsAndStatesPlanClean(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	directories, err := filepath.Glob("testdata/released/*/*")
	if err != nil || len(directories) == 0 {
		t.Fatalf("there are none: %v", err)
	}
	for _, directory := range directories {
		t.Run(strings.TrimPrefix(directory, "testdata/released/"), func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			block := providerBlock(directors, "token = null", "ca_cert_file = null")
			objects := filepath.Join(directory, "directors.json")
			if released != "" && filepath.Base(filepath.Dir(directory)) == released {
				writeReleased(t, directory, objects, directors, newWorkspace(t, releasedProvider, directory, block))
			}
			data, err := os.ReadFile(objects)
			if err != nil {
				t.Fatal(err)
			}
			var all releasedObjects
			if err := spec.DecodeAnswer(bytes.NewReader(data), &all); err != nil {
				t.Fatal(err)
			}
			for name, d := range directors {
				d.restore(all[name])
			}
			state, err := os.ReadFile(filepath.Join(directory, releasedState))
			if err != nil {
				t.Fatal(err)
			}
			w := terraformWorkspace(t, directory, block)
			w.write(t, "terraform.tfstate", string(state))
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Errorf("the plan says:\n%s", output)
			}
		})
	}
}

// writeReleased applies a configuration with the provider of its version, and saves the result.
func writeReleased(t *testing.T, directory, objects string, directors map[string]*testDirector, w workspace) {
	t.Helper()
	w.must(t, "apply", "-auto-approve")
	all := releasedObjects{}
	for name, d := range directors {
		all[name] = d.objects()
	}
	encoded, err := spec.Encode(all)
	if err != nil {
		t.Fatal(err)
	}
	var lines bytes.Buffer
	if err := json.Indent(&lines, encoded, "", " "); err != nil {
		t.Fatal(err)
	}
	state, err := os.ReadFile(filepath.Join(w.dir, "terraform.tfstate"))
	if err != nil {
		t.Fatal(err)
	}
	for file, content := range map[string][]byte{objects: lines.Bytes(), filepath.Join(directory, releasedState): state} {
		if err := os.WriteFile(file, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
