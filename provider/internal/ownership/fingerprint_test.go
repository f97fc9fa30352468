package ownership

import (
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Readers get the fingerprints in plan notes, and could test a guess against them.
func TestFingerprintIgnoresAWriteOnlyMap(t *testing.T) {
	t.Parallel()
	for _, writeOnly := range []bool{false, true} {
		s := schema.Schema{Attributes: map[string]schema.Attribute{
			"headers": schema.MapAttribute{ElementType: types.StringType, Optional: true, WriteOnly: writeOnly},
		}}
		of := func(key string) spec.Fingerprint {
			headers := tftypes.NewValue(tftypes.Map{ElementType: tftypes.String}, map[string]tftypes.Value{key: tftypes.NewValue(tftypes.String, key)})
			raw := tftypes.NewValue(s.Type().TerraformType(t.Context()), map[string]tftypes.Value{"headers": headers})
			return FingerprintOf(t.Context(), tfsdk.Config{Schema: s, Raw: raw})
		}
		if same := of("a") == of("b"); same != writeOnly {
			t.Errorf("write-only %t: the fingerprints are %s and %s", writeOnly, of("a"), of("b"))
		}
	}
}
