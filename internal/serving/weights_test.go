package serving_test

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFindSmallWeights(t *testing.T) {
	type tracks = map[string]spec.Track
	pair := []int{100, 150}

	for name, test := range map[string]struct {
		tracks     tracks
		priorities []int
		want       string
	}{
		"sufficient":              {tracks{"a": {Weight: -51}}, pair, ""},
		"tie":                     {tracks{"a": {Weight: -50}}, pair, "at 100 and 100: use a weight that changes the priority by more than 50"},
		"no weight":               {tracks{"a": {}}, pair, ""},
		"single director":         {tracks{"a": {Weight: -1}}, []int{100}, ""},
		"equal priorities":        {tracks{"a": {Weight: -1}}, []int{100, 100}, ""},
		"sufficient and positive": {tracks{"a": {Weight: 51}}, pair, ""},
		"small and positive":      {tracks{"a": {Weight: 20}}, pair, "at 150 and 120"},
		"small and inverse":       {tracks{"a": {Weight: 20, Inverse: true}}, pair, "at 130 and 100"},
		"sufficient together":     {tracks{"a": {Weight: -30}, "b": {Weight: 30}}, pair, ""},
		"small together":          {tracks{"a": {Weight: -20}, "b": {Weight: -20}}, pair, "at 110 and 100"},
		"small and large":         {tracks{"a": {Weight: -20}, "b": {Weight: -90}}, pair, "the weight of a never"},
		"upper limit":             {tracks{"a": {Weight: 60}, "b": {Weight: 60}}, []int{254, 250}, "at 254 and 254: use priorities"},
		"lower limit":             {tracks{"a": {Weight: -60}}, []int{50, 1}, "at 1 and 1: use priorities"},
		"owner":                   {tracks{"a": {Weight: -60}}, []int{255, 100}, "at 255 and 100: use priorities"},
		"three in even steps":     {tracks{"a": {Weight: -60}}, []int{150, 100, 50}, ""},
		"third is out of reach":   {tracks{"a": {Weight: -60}}, []int{150, 50, 140}, "priorities 140 and 50"},
	} {
		small, found := serving.FindSmallWeights(spec.VRRPInstance{TrackScripts: test.tracks}, test.priorities)

		got := small.Problem() + ": " + small.Fix()
		if found != (test.want != "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: found is %t with %q, want %q", name, found, got, test.want)
		}
	}
}
