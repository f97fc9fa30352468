package conflicts

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestOnlyACycleOfRouterIDsIsASwap(t *testing.T) {
	t.Parallel()
	instance := func(id int) spec.VRRPInstance { return spec.VRRPInstance{Interface: "eth0", VirtualRouterID: id} }
	present := &spec.Snapshot{VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{
		"a": {Spec: instance(1)}, "b": {Spec: instance(2)}, "c": {Spec: instance(3)},
	}}

	for name, test := range map[string]struct {
		planned map[string]int
		renamed string
		want    []string
	}{
		"unchanged":             {planned: map[string]int{"a": 1, "b": 2, "c": 3}},
		"a chain":               {planned: map[string]int{"a": 2, "b": 3, "c": 4}},
		"the other is deleted":  {planned: map[string]int{"a": 2, "c": 3}},
		"behind another's swap": {planned: map[string]int{"a": 2, "b": 3, "c": 2}},
		"a swap":                {planned: map[string]int{"a": 2, "b": 1}, want: []string{"b"}},
		"a rotation":            {planned: map[string]int{"a": 2, "b": 3, "c": 1}, want: []string{"b", "c"}},
		"a swap and a rename":   {planned: map[string]int{"a": 2, "new": 1}, renamed: "new", want: []string{"new"}},
	} {
		d := plan.Directors{}.On("d1")
		d.After.VRRPInstances = map[string]spec.VRRPInstance{}
		for key, id := range test.planned {
			d.After.VRRPInstances[key] = instance(id)
		}
		if test.renamed != "" {
			d.SetName(instanceID("b"), plan.Name{Key: test.renamed})
		}

		if got := swapsWith(d, present, "a"); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
