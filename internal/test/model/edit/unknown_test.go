package edit

import (
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
	"github.com/lvs-director/terraform-provider-lvs/provider"
)

// validator is terraform validate.
type validator struct {
	*testing.T
	workspace *tfcore.Workspace
}

func newValidator(t *testing.T) validator {
	server, exit, err := provider.NewServer("test", provider.Host{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(exit)
	return validator{t, tfcore.NewWorkspace(tfcore.Config{Provider: func(int) (tfprotov6.ProviderServer, func()) { return server, func() {} }})}
}

// fileCall matches what the stand-in for Terraform cannot evaluate.
var fileCall = regexp.MustCompile(`file\("[^"]*"\)`)

func (v validator) wantValid(layout Layout, step Step, edited Config) {
	v.Helper()
	text := fileCall.ReplaceAllString(edited.HCL(step.Sources...), "timestamp()")

	// Validation takes every reference for unknown, which would hide errors.
	locals := edited.folded()
	for _, source := range step.Sources {
		locals.takeFrom(source)
	}
	for _, name := range locals.children("local") {
		text = strings.ReplaceAll(text, "local."+name, "("+locals.expression("local."+name)+")")
	}

	if _, err := v.workspace.Validate(v.Context(), text); err != nil {
		v.Errorf("%s: %v", Sequence{Layout: layout, Steps: []Step{step}}, err)
	}
}

// A rule that relates two attributes must not take an unknown one for omitted.
func TestUnknownValueMakesNoOtherOneInvalid(t *testing.T) {
	const server = `real_server_group.web.servers.("192.0.2.21:80")`
	v := newValidator(t)

	for _, c := range [][2]string{
		{"pair/group/1: vrrp_instance.auth_pass_wo=first", "vrrp_instance.web.version"},
		{"pair/group/1: vrrp_instance.address_options.interface=eth0", "vrrp_instance.web.virtual_addresses"},
		{"pair/group/1: vrrp_instance.address_options.interface=eth0", "vrrp_instance.web.virtual_addresses.0"},
		{"pair/group/1: vrrp_instance.virtual_routes.0.onlink=true", "vrrp_instance.web.virtual_routes.0.via"},
		{"pair/group/1: check_script.postgresql.patroni.port=8080", "check_script.probe.postgresql.role"},
		{"pair/group/1: virtual_server.health_check.postgresql.patroni.port=8080", "virtual_server.web.health_check.postgresql.role"},
		{"pair/group/1: virtual_server.health_check.udp.address=192.0.2.25", "virtual_server.web.health_check.udp.port"},
		{"pair/group/1: virtual_server.sorry_server.address=192.0.2.25 virtual_server.persistence.timeout=1s", "virtual_server.web.port"},
		{"pair/group/1: real_server.health_check.grpc.address=192.0.2.25", server + ".health_check.interval"},
		{"anycast/group/1: real_server.tunnel.port=6080", server + ".tunnel.type"},
		{"anycast/group/1: virtual_server.on_failure=quiesce", "virtual_server.web.scheduler_flags"},
		{"anycast/group/1: anycast_address.advertise_by=kernel_route", "anycast_address.spare.advertise_by"},
	} {
		s, err := ParseReplay(c[0] + " ~unknown:" + c[1] + ",0s")
		if err != nil {
			t.Fatal(err)
		}
		transition, _ := s.Steps[0].From(s.Layout.Initial())
		v.wantValid(s.Layout, s.Steps[0], transition.Edited)
	}
}

// Random sources rarely hit such a pair of attributes, so this tries each value of each resource that a right edit changes.
func TestValidConfigurationStaysValidWithAnyValueUnknown(t *testing.T) {
	testmark.Full(t, "TestUnknownValueMakesNoOtherOneInvalid")
	v, tried := newValidator(t), map[[2]string]bool{}

	for _, s := range Matching(regexp.MustCompile(""), []Topology{Pair, Anycast, Proxy, Database}) {
		for _, step := range s.Steps {
			transition, applies := step.From(s.Layout.Initial())
			if !applies || transition.Class != Right {
				continue
			}

			folded := Transition{Prepared: transition.Prepared.folded(), Edited: transition.Edited.folded()}
			for _, path := range folded.Edited.sourcePaths(Unknown) {
				step.Sources = []Source{{Kind: Unknown, Path: path}}
				resource := strings.TrimPrefix(step.Sources[0].User(), "lvs_")
				if pair := [2]string{step.Edits[0], path}; folded.changes(resource) && !tried[pair] {
					tried[pair] = true
					v.wantValid(s.Layout, step, transition.Edited)
				}
			}
		}
	}
}
