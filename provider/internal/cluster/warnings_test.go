package cluster

import (
	"testing"

	"github.com/google/go-cmp/cmp"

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
