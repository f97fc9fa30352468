package ownership

import (
	"context"
	"slices"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

func ownedBy(id string) *spec.Snapshot {
	return st.Snapshot(st.State(st.Owned(spec.KindVirtualServer, "web", spec.Ownership{Owner: id})))
}

func TestResourceInheritsTheOwnerOnADirectorThatMissedItsMove(t *testing.T) {
	type test struct {
		current, behind string
		want            []string
		owns            bool
	}
	clusterstub.Run(t, map[string]test{
		"missed move":      {"me", "old", []string{"old"}, false},
		"no move":          {"me", "me", nil, true},
		"already imported": {"me", "imported", nil, true},
		"lost the object":  {"other", "old", nil, false},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, ownedBy(c.current), ownedBy(c.behind), ownedBy(""), nil)
		all, _ := cluster.Find(cluster.DirectorNames())
		o := Owner{ID: "me", ImportedFrom: []string{"imported"}}
		got, owns := o.Inherited(t.Context(), all, all[1:], service("web")), o.Owns(ownedBy(c.behind).OwnershipOf(spec.KindVirtualServer, "web"))
		if !slices.Equal(got, c.want) || owns != c.owns {
			t.Errorf("inherits %q, owns: %t", got, owns)
		}
	})
}

type privateState map[string][]byte

func (p privateState) GetKey(_ context.Context, key string) ([]byte, diag.Diagnostics) {
	return p[key], nil
}

func (p privateState) SetKey(_ context.Context, key string, value []byte) diag.Diagnostics {
	p[key] = value
	return nil
}

func TestResourceKeepsItsID(t *testing.T) {
	state, diags := privateState{}, new(diag.Diagnostics)
	if first, second := Ensure(t.Context(), diags, state), Ensure(t.Context(), diags, state); first.ID == "" || first.ID != second.ID {
		t.Errorf("the IDs are %q and %q", first.ID, second.ID)
	}
}

func TestFingerprintOfAPlanMatchesOnlyItsApply(t *testing.T) {
	s := schema.Schema{Attributes: map[string]schema.Attribute{
		"name": schema.StringAttribute{}, "port": schema.Int64Attribute{}, "backup": schema.BoolAttribute{}, "secret": schema.StringAttribute{WriteOnly: true},
	}}
	text := func(v string) tftypes.Value { return tftypes.NewValue(tftypes.String, v) }
	fingerprint := func(attribute string, v tftypes.Value) spec.Fingerprint {
		values := map[string]tftypes.Value{"name": text("web"), "port": tftypes.NewValue(tftypes.Number, 80), "backup": tftypes.NewValue(tftypes.Bool, true), "secret": text("a")}
		values[attribute] = v
		return FingerprintOf(t.Context(), tfsdk.Config{Schema: s, Raw: tftypes.NewValue(s.Type().TerraformType(t.Context()), values)})
	}
	for _, c := range []struct {
		attribute string
		planned   tftypes.Value
		want      bool
	}{
		{"name", tftypes.NewValue(tftypes.String, tftypes.UnknownValue), true},
		{"secret", text("b"), true},
		{"name", text("shop"), false},
		{"name", tftypes.NewValue(tftypes.String, nil), false},
		{"port", tftypes.NewValue(tftypes.Number, 81), false},
		{"backup", tftypes.NewValue(tftypes.Bool, false), false},
	} {
		if got := fingerprint(c.attribute, c.planned).Matches(fingerprint("name", text("web"))); got != c.want {
			t.Errorf("%s = %s: matches: %t", c.attribute, c.planned, got)
		}
	}
}
