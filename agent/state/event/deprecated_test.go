package event

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	l := New(10, 0)
	l.Succeed([]spec.Event{{Revision: 7}}, 7)
	if events, revision := l.Kept(); len(events) != 1 || revision != 7 {
		t.Errorf("Kept returned %v, %d, want the event with revision 7", events, revision)
	}
}
