package model

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

func TestOnlyRefutedClaimsAreFalse(t *testing.T) {
	c := edit.Layout{Topology: edit.Pair}.Initial()
	const release = "VRRP Instance web Releases 192.0.2.100\n\n"

	for warning, isFalse := range map[string]bool{
		release + "Connections break.":                                            true,
		release + "Unless another resource takes it, connections break.":          false,
		release + "Connections break.\n\nWarning: Another\n\nUnless it does not.": true,
		"VRRP Instance web Releases 192.0.2.101":                                  false,
		"Conflict\n\nIt stays, so the apply\nfails here.":                         true,
		"Virtual Server web Breaks Its Open Connections":                          true,
		"Virtual Server web May Break Its Open Connections":                       false,
		"A Resource Gives Up the Last Server of Virtual Server web":               true,
		"This Plan Removes 2 Servers":                                             true,
	} {
		if err := falseWarning(rightChange("edit", c, c), "Warning: "+warning); (err != nil) != isFalse {
			t.Errorf("%q: got %v, want false: %t", warning, err, isFalse)
		}
	}
}
