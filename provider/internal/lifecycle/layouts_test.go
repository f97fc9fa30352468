package lifecycle

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestLayoutWarningsAppearOncePerService(t *testing.T) {
	t.Parallel()
	warning := func(code spec.WarningCode, service, message string) spec.Warning {
		return spec.Warning{Code: code, Object: spec.KindVirtualServer.Named(service), Message: message}
	}
	flat, off := warning(spec.WarningNATOneArmed, "web", "flat"), warning(spec.WarningNATNeedsForwarding, "web", "off")

	var r layoutReporter
	var got []string
	for _, responses := range []map[string]spec.Warnings{
		{"d1": {flat}, "d2": {flat, off, warning(spec.WarningUnconfirmed, "web", "no layout")}},
		{"d3": {warning(spec.WarningNATOneArmed, "web", "another first server")}},
		{"d1": {warning(spec.WarningNATOneArmed, "mail", "flat")}},
	} {
		for _, d := range r.report(responses) {
			got = append(got, d.Summary()+": "+d.Detail())
		}
	}

	want := []string{
		"Virtual Server web Needs a Return Route: On d1 and d2: flat.",
		"Virtual Server web Needs IP Forwarding: On d2: off.",
		"Virtual Server mail Needs a Return Route: On d1: flat.",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}
