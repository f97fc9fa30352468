package lifecycle

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

func TestFailedReadOfADrainingObjectIsAnError(t *testing.T) {
	clusterstub.Run(t, map[string]*spec.Snapshot{"unreachable": nil}, func(t *testing.T, s *spec.Snapshot) {
		c, _ := clusterstub.New(t, s)
		if seen, err := NewKind(spec.RealServerKind).readDraining(t.Context(), c.Directors["d1"], st.Key(1)); err == nil || seen.exists {
			t.Errorf("%+v, %v; want only an error", seen, err)
		}
	})
}
