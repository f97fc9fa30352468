package cluster

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDirectorsOfDifferentVersionsAreNamed(t *testing.T) {
	t.Parallel()
	of := func(name, version string) *Director {
		return &Director{Name: name, read: &spec.Snapshot{Version: version}}
	}
	got := versionWarnings([]*Director{{Name: "silent"}, of("d1", "1.1.0"), of("d2", "1.1.0"), of("d3", "1.0.0")})
	want := []string{"Director d3 runs lvs-agent 1.0.0, but d1 runs 1.1.0: upgrade the older agent, which does not interrupt traffic"}
	if diff := cmp.Diff(want, got.Strings()); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

// An apply must not report its own first half.
func TestMomentaryWarningIsNotPassedOnAfterAWrite(t *testing.T) {
	t.Parallel()
	for _, code := range []spec.WarningCode{spec.WarningMissingReference, spec.WarningSyncImpaired} {
		wantPassedOnOnlyBeforeAWrite(t, code)
	}
}

func wantPassedOnOnlyBeforeAWrite(t *testing.T, code spec.WarningCode) {
	t.Helper()
	for _, hasWritten := range []bool{false, true} {
		d := NewDirector(nil)
		d.read = &spec.Snapshot{WarningFields: spec.Warnings{{Code: code}}.Fields()}
		if hasWritten {
			d.RecordWrite(ObjectID{Kind: spec.KindCheckScript, Key: "old"}, nil)
		}

		var diags diag.Diagnostics
		(&Cluster{Directors: map[string]*Director{"d1": d}}).AddDirectorWarnings(&diags, []*Director{d})

		passedOn := slices.ContainsFunc(diags, func(w diag.Diagnostic) bool { return w.Summary() == "Director Reports a Warning" })
		if passedOn == hasWritten {
			t.Errorf("%s, hasWritten = %t: got %v", code, hasWritten, diags)
		}
	}
}

func TestNoticeIsNotPassedOn(t *testing.T) {
	t.Parallel()
	d := NewDirector(nil)
	d.read = &spec.Snapshot{WarningFields: spec.Warnings{{Code: spec.WarningSyncUnavailable}}.Fields()}

	var diags diag.Diagnostics
	(&Cluster{Directors: map[string]*Director{"d1": d}}).AddDirectorWarnings(&diags, []*Director{d})
	if slices.ContainsFunc(diags, func(w diag.Diagnostic) bool { return w.Summary() == "Director Reports a Warning" }) {
		t.Errorf("got %v", diags)
	}
}
