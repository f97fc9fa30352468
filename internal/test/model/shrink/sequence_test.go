package shrink

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

func TestShrinkKeepsOnlyWhatTheFailureNeeds(t *testing.T) {
	s, err := edit.Parse("pair/group/1: new-vip; new-port add-server @saved revert; blue-green; new-vip new-servers @reboot:2")
	if err != nil {
		t.Fatal(err)
	}
	got := Sequence(s, func(s edit.Sequence) (failed, stop bool) {
		return strings.Contains(s.String(), "new-port") && strings.Contains(s.String(), "new-servers @reboot"), false
	})
	if want := "pair/group/1: new-port; new-servers @reboot:2"; got.String() != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
