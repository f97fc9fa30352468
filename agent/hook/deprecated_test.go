package hook

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var _ Teller = &Network{}

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if got, want := fmt.Sprint(int(Untold), int(Told), int(Refused)), "0 1 2"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}

	queue := &struct{ Queue }{}
	h := New(Config{Queue: queue, Teller: Silent{}})
	if h.Store != queue {
		t.Error("Config.Queue is ignored")
	}
	if got, err := h.Notifier.Notify(t.Context(), spec.HookID{}, spec.Hook{}, spec.Notification{}); got != Told || err != nil {
		t.Errorf("Config.Teller returned %v, %v", got, err)
	}
	if h.GoOn(7); h.Taken() != 7 {
		t.Errorf("Taken returned %d after GoOn(7)", h.Taken())
	}
}
