package lifecycle

import (
	"math/big"
	"runtime"
	"testing"
	"weak"

	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

func TestKnownAttributesOutliveThePlannedValue(t *testing.T) {
	t.Parallel()
	port, list := big.NewFloat(80), tftypes.List{ElementType: tftypes.String}
	planned := weak.Make(port)
	known := knownIn(tftypes.NewValue(
		tftypes.Object{AttributeTypes: map[string]tftypes.Type{"port": tftypes.Number, "addresses": list}},
		map[string]tftypes.Value{
			"port":      tftypes.NewValue(tftypes.Number, port),
			"addresses": tftypes.NewValue(list, []tftypes.Value{tftypes.NewValue(tftypes.String, tftypes.UnknownValue)}),
		}))

	runtime.GC()
	if planned.Value() != nil {
		t.Error("the planned value is still in memory")
	}
	if !known("port", "absent") {
		t.Error("a known attribute and one that the object lacks count as unknown")
	}
	if known("port", "addresses") {
		t.Error("a list with an unknown element counts as known")
	}
}
