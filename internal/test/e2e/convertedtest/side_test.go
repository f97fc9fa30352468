package convertedtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// side is the network of a sample: its directors, and a host that has the addresses of all real servers.
type side struct {
	name      string
	sample    *sample
	directors []*node
	servers   *lab.Host
	dies      map[netip.AddrPort]func() // stops a real server
}

// node is a host that keepalived or an agent runs on.
type node struct {
	name    string
	host    *lab.Host
	adverts *adverts
	running bool
	// callLog is the file in which its programs log their arguments.
	callLog string
	program interface {
		// start waits until the program runs, stop waits for a graceful exit, and kill takes effect immediately.
		start(t *testing.T)
		stop(t *testing.T)
		kill(t *testing.T)
	}
}

// defaultNetworks holds the default networks of the directors' interfaces.
var defaultNetworks = map[string][]string{"eth0": {"192.0.2.%d/24", "2001:db8::%d/64"}, "eth1": {"198.51.100.%d/24"}}

var networks = map[string]map[string][]string{
	"cloud": {"eth0": {"203.0.113.%d/24"}, "ens5": {"192.0.2.%d/24"}, "ens6": {"198.51.100.%d/24"}},
	"hosts": {"eth0": {"198.51.100.%d/26"}},
	// A VIP does not need another address in its subnet.
	"other-interface": {"eth0": {"10.0.0.%d/24"}, "lan0": {"192.0.2.13%d/25"}, "wan0": {}},
}

// addresses returns the addresses of the host with this number, by interface.
func (s *sample) addresses(number int) map[string][]netip.Prefix {
	formats, own := networks[s.name]
	if !own {
		formats = defaultNetworks
	}
	all := map[string][]netip.Prefix{}
	for device, list := range formats {
		if device != "eth0" && !slices.Contains(s.interfaces(), device) {
			continue
		}
		all[device] = nil
		for _, format := range list {
			all[device] = append(all[device], netip.MustParsePrefix(fmt.Sprintf(format, number)))
		}
	}
	return all
}

// firstDirector is the last part of the first director's addresses. The others follow it.
const firstDirector = 3

// newSide makes the network.
func newSide(t *testing.T, name string, s *sample, scripts string) *side {
	t.Helper()
	networks := map[string]*lab.Network{}
	for device := range s.addresses(0) {
		networks[device] = lab.Start(t)
	}
	host := func(name string, number int) *lab.Host {
		addresses := s.addresses(number)
		h, err := networks["eth0"].AddHost(name, addresses["eth0"]...)
		if err != nil {
			t.Fatal(err)
		}
		for device, n := range networks {
			if device == "eth0" {
				continue
			}
			if err := h.PlugInto(n, device, addresses[device]...); err != nil {
				t.Fatal(err)
			}
		}
		return h
	}
	w := &side{name: name, sample: s, servers: host("servers", 2), dies: map[netip.AddrPort]func(){}}
	for i, name := range s.directors {
		h := host(name, firstDirector+i)
		if err := errors.Join(h.SetSysctl("net.ipv4.ip_forward", "1"), h.SetSysctl("net.ipv6.conf.all.forwarding", "1")); err != nil {
			t.Fatal(err)
		}
		w.directors = append(w.directors, &node{name: name, host: h, adverts: captureAdverts(t, h), callLog: callLogPath(t, h, scripts)})
	}
	for _, at := range s.checked() {
		w.serve(t, at)
	}
	return w
}

// keepalivedProgram is a keepalived on a director.
type keepalivedProgram struct {
	host       *lab.Host
	text, name string
	running    *lab.Keepalived
}

func (k *keepalivedProgram) start(t *testing.T) {
	t.Helper()
	running, err := k.host.StartKeepalived(context.WithoutCancel(t.Context()), k.text, "--config-id", k.name)
	if err != nil {
		t.Fatal(err)
	}
	k.running = running
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("keepalived of %s:\n%s", k.name, running.Log())
		}
	})
}

func (k *keepalivedProgram) stop(t *testing.T) {
	t.Helper()
	if err := k.running.Stop(); err != nil {
		t.Error(err)
	}
}

func (k *keepalivedProgram) kill(t *testing.T) {
	t.Helper()
	if err := k.running.Kill(); err != nil {
		t.Error(err)
	}
}

// agentProgram is an agent on a director.
type agentProgram struct{ *director.Director }

func (a agentProgram) start(t *testing.T) { t.Helper(); a.MustStart(t) }

func (a agentProgram) stop(t *testing.T) {
	t.Helper()
	if err := a.Stop(); err != nil {
		t.Error(err)
	}
}

func (a agentProgram) kill(t *testing.T) {
	t.Helper()
	if err := a.Kill(); err != nil {
		t.Error(err)
	}
}

// newKeepalivedSide starts keepalived on all directors.
func newKeepalivedSide(t *testing.T, s *sample, scripts string) *side {
	t.Helper()
	w := newSide(t, "keepalived", s, scripts)
	for _, d := range w.directors {
		d.program = &keepalivedProgram{host: d.host, text: programPath.ReplaceAllString(s.texts[d.name], scripts+"/$1"), name: d.name}
		d.start(t)
	}
	return w
}

// newConvertedSide starts agents on all directors, and has Terraform apply the converted configuration.
func newConvertedSide(t *testing.T, s *sample, scripts string) *side {
	t.Helper()
	w := newSide(t, "agents", s, scripts)
	dir := lab.SharedDir(t)
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	agent := director.Agent{Binary: lab.Program("lvs-agent"), Dir: t.TempDir(), CA: ca, Token: "secret",
		Options: programPath.ReplaceAllString(s.result.Programs, scripts+"/$1")}
	var endpoints []string
	for i, d := range w.directors {
		installed := agent.Director(t, d.host, s.addresses(firstDirector + i)["eth0"][0].Addr().String())
		d.program = agentProgram{installed}
		endpoints = append(endpoints, fmt.Sprintf("%s=%q", d.name, installed.Endpoint))
	}
	for _, d := range w.directors {
		d.start(t)
	}
	w.apply(t, dir, scripts, map[string]string{
		"endpoints": "{" + strings.Join(endpoints, ",") + "}", "ca_cert_file": ca.File(),
	}, agent.Token)
	return w
}

// apply has Terraform apply the converted configuration.
func (w *side) apply(t *testing.T, dir, scripts string, variables map[string]string, token string) {
	t.Helper()
	for i, match := range regexp.MustCompile(`variable "(\w*auth_pass)"`).FindAllStringSubmatch(w.sample.result.Variables, -1) {
		password := w.sample.find(`auth_pass\s+(\S+)`)[i]
		variables[match[1]] = password[:min(len(password), 8)]
	}
	for _, match := range regexp.MustCompile(`variable "(([a-z0-9]+)_([a-z0-9]+)_unicast_address)"`).FindAllStringSubmatch(w.sample.result.Variables, -1) {
		number := firstDirector + slices.Index(w.sample.directors, match[2])
		variables[match[1]] = w.sample.addresses(number)[match[3]][0].Addr().String()
	}
	directory := filepath.Join(dir, "converted")
	if err := os.Mkdir(directory, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"main.tf":      programPath.ReplaceAllString(w.sample.result.Main, scripts+"/$1"),
		"variables.tf": w.sample.result.Variables,
	} {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	terraform, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err != nil {
		t.Fatal(err)
	}
	tf, err := director.DevelopTerraform(w.servers, terraform, lab.Program("terraform-provider-lvs"), directory, dir, variables)
	if err != nil {
		t.Fatal(err)
	}
	tf.Setenv("LVS_TOKEN", token)
	if output, err := tf.Run(t.Context(), "apply", "-auto-approve"); err != nil {
		t.Fatalf("terraform apply: %v\n%s", err, output)
	}
}

func (d *node) start(t *testing.T) {
	t.Helper()
	d.program.start(t)
	d.running = true
}

func (d *node) stop(t *testing.T) {
	t.Helper()
	d.running = false
	d.program.stop(t)
}

// die simulates a power failure of the director.
func (d *node) die(t *testing.T) {
	t.Helper()
	d.running = false
	d.program.kill(t)
	if err := d.host.Cut(); err != nil {
		t.Fatal(err)
	}
}
