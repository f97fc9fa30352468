package provider

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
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

// beforeRecommended lists the releases whose states lack the attribute recommended.
var beforeRecommended = []string{"6bde822", "0.9.0"}

// withFormerTimeouts lists the states whose lvs_ipvs_settings has deprecated timeouts. Terraform drops those before the provider
// sees them, and no director knows the timeouts of operations, so one update has to store them again.
var withFormerTimeouts = []string{"testdata/released/0.9.0/deprecated", "testdata/released/6bde822/lvs_ipvs_settings"}

// withUnrecordedSecret configures a password that its releasedDirectors lacks, so an update adds it.
const withUnrecordedSecret = "testdata/released/6bde822/health-checks"

// Configurations and states of released versions need no edit, and plan nothing after their one-time updates.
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
			if slices.Contains(beforeRecommended, filepath.Base(filepath.Dir(directory))) {
				wantOneTimeUpdates(t, w, directors, directory)
			} else {
				// Of the two instances, only the recommended one is updated.
				output := w.must(t, "apply", "-auto-approve")
				wantPhrases(t, output, "- accept_mode = true -> null", "0 added, 1 changed, 0 destroyed")
			}
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Errorf("the plan says:\n%s", output)
			}
		})
	}
}

// wantOneTimeUpdates applies an update of each VRRP instance and virtual server, and one of lvs_ipvs_settings if its state has
// former timeouts. The directors then have the same specs and secrets, except for recommended and the default scheduler.
func wantOneTimeUpdates(t *testing.T, w workspace, directors map[string]*testDirector, directory string) {
	t.Helper()
	specs := func() releasedObjects {
		all := releasedObjects{}
		for name, d := range directors {
			objects := d.objects()
			objects.Ownerships = nil // the first release had none
			objects.VirtualServers = maps.Clone(objects.VirtualServers)
			objects.VRRPInstances = maps.Clone(objects.VRRPInstances)
			all[name] = objects
		}
		return all
	}

	expected, updated := specs(), map[spec.Subject]bool{}
	for _, objects := range expected {
		for name := range objects.VRRPInstances {
			updated[spec.KindVRRPInstance.Named(name)] = true
		}
		for name, v := range objects.VirtualServers {
			updated[spec.KindVirtualServer.Named(name)] = true
			if v.Scheduler == "wlc" && !setsScheduler(t, directory, name) {
				v.Scheduler = "wrr"
				objects.VirtualServers[name] = v
			}
		}
	}
	updates := len(updated)
	if slices.Contains(withFormerTimeouts, directory) {
		updates++
	}
	if updates == 0 {
		return
	}

	encode := spec.EncodeWithSecrets
	if directory == withUnrecordedSecret {
		encode = spec.Encode
	}
	want, err := encode(expected)

	output := w.must(t, "apply", "-auto-approve")
	wantPhrases(t, output, fmt.Sprintf("0 added, %d changed, 0 destroyed", updates))
	wantOnlyRecommendedPlanned(t, output, len(updated))

	got, errGot := encode(withoutRecommended(t, specs()))
	if err := errors.Join(err, errGot); err != nil || !bytes.Equal(want, got) {
		t.Errorf("the directors have\n%s\nwant\n%s\n%v", got, want, err)
	}
}

// setsScheduler reports whether the Terraform files of a directory give a virtual server a scheduler.
func setsScheduler(t *testing.T, directory, service string) bool {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(directory, "*.tf")) // the pattern is valid

	return slices.ContainsFunc(files, func(file string) bool {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(strings.Split(string(data), "\nresource "), func(block string) bool {
			return strings.Contains(block, `= "`+service+`"`) && strings.Contains(block, " scheduler ")
		})
	})
}

// withoutRecommended checks that all objects are recommended, and returns them as they would be stored otherwise.
func withoutRecommended(t *testing.T, all releasedObjects) releasedObjects {
	t.Helper()
	for director, objects := range all {
		for name, v := range objects.VRRPInstances {
			if !v.Recommended {
				t.Errorf("instance %s on %s is not recommended", name, director)
			}
			v.Recommended = false
			v.TrackScripts, v.TrackInterfaces = maps.Clone(v.TrackScripts), maps.Clone(v.TrackInterfaces)
			v.TrackVirtualServers = maps.Clone(v.TrackVirtualServers)
			v.FillDefaults()
			objects.VRRPInstances[name] = v
		}

		for name, v := range objects.VirtualServers {
			if !v.Recommended {
				t.Errorf("virtual server %s on %s is not recommended", name, director)
			}
			v.Recommended = false
			if v.HealthCheck != nil {
				v.HealthCheck = new(*v.HealthCheck)
			}
			v.FillDefaults()
			objects.VirtualServers[name] = v
		}
	}
	return all
}

// wantOnlyRecommendedPlanned checks that an output turns recommended on for some objects, and explains that once.
func wantOnlyRecommendedPlanned(t *testing.T, output string, objects int) {
	t.Helper()
	text := strings.Join(strings.Fields(output), " ")
	updates, explanations := strings.Count(text, "~ recommended = false -> true"), strings.Count(text, explainsRecommended)

	// Some configurations have no real servers, so their services are down before the update too. Closing SSH is its purpose.
	isCostOfUpdate := func(title string) bool {
		return title != "" && !strings.HasSuffix(title, " Is Down") && !strings.HasSuffix(title, " Closes SSH on Its VIPs")
	}
	isAlarming := slices.ContainsFunc(strings.Split(costsOf(output), "; "), isCostOfUpdate) || strings.Contains(text, placement.Drifted)

	if updates != objects || explanations != min(objects, 1) || isAlarming {
		t.Errorf("want %d plain updates with one explanation:\n%s", objects, output)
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
