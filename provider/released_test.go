package provider

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

// testdata/released has configurations of earlier releases, with the state that real Terraform and the provider of that
// release left, and what the directors had then. For the configurations of the previous release, these are written by
//
//	LVS_RECORD_RELEASE=1 go test ./provider -run TestReleasedProvider
//
// They are never regenerated. If a deprecated attribute is removed, only the configuration changes.

// recordsRelease is read before TestMain clears the environment.
var recordsRelease = os.Getenv("LVS_RECORD_RELEASE") != ""

// releasedState is the file with a state, which git ignores under its usual name.
const releasedState = "state.json"

// releasedDirectors is the file with the releasedObjects.
const releasedDirectors = "directors.json"

// releasedObjects are the objects of each director, as spec encodes them.
type releasedObjects map[string]directorObjects

type directorObjects struct {
	CheckScripts   map[string]spec.CheckScript     `json:"check_scripts,omitempty"`
	VRRPInstances  map[string]spec.VRRPInstance    `json:"vrrp_instances,omitempty"`
	VirtualServers map[string]spec.VirtualServer   `json:"virtual_servers,omitempty"`
	RealServers    map[string]spec.RealServer      `json:"real_servers,omitempty"`
	Groups         map[string]spec.RealServerGroup `json:"groups,omitempty"`
	IPVSSettings   *spec.IPVSSettings              `json:"ipvs_settings,omitempty"`
	BGPPeers       map[string]spec.BGPPeer         `json:"bgp_peers,omitempty"`
	Anycast        map[string]spec.AnycastAddress  `json:"anycast_addresses,omitempty"`
	// Ownerships are by spec.OwnershipKey.
	Ownerships map[string]spec.Ownership `json:"ownerships,omitempty"`
}

func (d *testDirector) objects() directorObjects {
	is := d.store.Desired()
	o := directorObjects{CheckScripts: is.CheckScripts, VRRPInstances: is.VRRPInstances, VirtualServers: is.VirtualServers,
		RealServers: map[string]spec.RealServer{}, Groups: map[string]spec.RealServerGroup{}, IPVSSettings: is.IPVSSettings,
		BGPPeers: is.BGPPeers, Anycast: is.AnycastAddresses, Ownerships: map[string]spec.Ownership{}}
	for scope, owned := range is.Ownerships {
		for rest, ownership := range owned {
			o.Ownerships[path.Join(scope, rest)] = ownership
		}
	}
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
	for name, v := range o.BGPPeers {
		d.change(spec.KindBGPPeer, name, v)
	}
	for name, v := range o.Anycast {
		d.change(spec.KindAnycastAddress, name, v)
	}
	for key, v := range o.Ownerships {
		d.change(spec.KindOwnership, key, v)
	}
}

// withFormerTimeouts lists the states whose lvs_ipvs_settings has deprecated timeouts. Terraform drops those before the provider
// sees them, and no director knows the timeouts of operations, so one update has to store them again.
var withFormerTimeouts = []string{"testdata/released/0.9.0/deprecated", "testdata/released/6bde822/lvs_ipvs_settings"}

// Configurations and states of released versions need no change.
func TestReleasedConfigurationsAndStatesPlanClean(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	for _, directory := range releasedConfigurations(t, "*") {
		t.Run(strings.TrimPrefix(directory, "testdata/released/"), func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			block := providerBlock(directors, "token = null", "ca_cert_file = null")
			data, err := os.ReadFile(filepath.Join(directory, releasedDirectors))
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
			if slices.Contains(withFormerTimeouts, directory) {
				wantUpdateOfOnlyTheState(t, w, directors)
			}
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Errorf("the plan says:\n%s", output)
			}
		})
	}
}

// wantUpdateOfOnlyTheState applies an update of lvs_ipvs_settings, after which the directors have the same specs and secrets.
func wantUpdateOfOnlyTheState(t *testing.T, w workspace, directors map[string]*testDirector) {
	t.Helper()
	specs := func() releasedObjects {
		all := releasedObjects{}
		for name, d := range directors {
			objects := d.objects()
			objects.Ownerships = nil // the first release had none
			all[name] = objects
		}
		return all
	}

	before, err := spec.EncodeWithSecrets(specs())
	wantPhrases(t, w.must(t, "apply", "-auto-approve"), "lvs_ipvs_settings.all will be updated", "0 added, 1 changed, 0 destroyed")
	after, errAfter := spec.EncodeWithSecrets(specs())
	if err := errors.Join(err, errAfter); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the directors had\n%s\nand now have\n%s\n%v", before, after, err)
	}
}

// The guide upgrades the agents first, so the provider of the previous release has to manage them for a while.
func TestReleasedProviderManagesTheseAgents(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	provider := released.Provider(t)
	for _, directory := range releasedConfigurations(t, released.Version) {
		t.Run(filepath.Base(directory), func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := newWorkspace(t, provider, directory, providerBlock(directors))
			w.must(t, "apply", "-auto-approve")
			w.must(t, "plan", "-detailed-exitcode")
			if recordsRelease {
				writeReleased(t, directory, directors, w)
			}

			w.must(t, "destroy", "-auto-approve")
			for name, d := range directors {
				if left := d.store.Desired().Objects(); left > 0 {
					t.Errorf("%s still has %d objects", name, left)
				}
			}
		})
	}
}

// releasedConfigurations returns the directories of the releases that match a pattern.
func releasedConfigurations(t *testing.T, release string) []string {
	t.Helper()
	directories, err := filepath.Glob(filepath.Join("testdata/released", release, "*"))
	if err != nil || len(directories) == 0 {
		t.Fatalf("testdata/released has no configuration of release %s: %v", release, err)
	}
	return directories
}

// writeReleased saves the result of an apply.
func writeReleased(t *testing.T, directory string, directors map[string]*testDirector, w workspace) {
	t.Helper()
	all := releasedObjects{}
	for name, d := range directors {
		all[name] = d.objects()
	}
	encoded, err := spec.EncodeWithSecrets(all)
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
	for file, content := range map[string][]byte{releasedDirectors: lines.Bytes(), releasedState: state} {
		if err := os.WriteFile(filepath.Join(directory, file), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
