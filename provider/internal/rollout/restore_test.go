package rollout

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

func TestRestoreSeparatesNoHeldDirectorFromTheActiveOne(t *testing.T) {
	t.Parallel()
	directors := startDirectors(t, "held", "active", "third")
	gone, rejected := &client.UnreachableError{}, errors.New("rejected")
	for name, c := range map[string]struct {
		failures map[string]error
		restored []string
	}{
		"all respond":                           {nil, []string{"third", "active", "held"}},
		"the held director is gone":             {map[string]error{"held": gone}, nil},
		"it is gone, and a write has failed":    {map[string]error{"held": gone, "active": rejected}, []string{"active"}},
		"a director that is gone sends adverts": {map[string]error{"third": gone}, []string{"active"}},
	} {
		r := Result[int]{Written: cluster.InParallel(t.Context(), directors, func(_ context.Context, d *cluster.Director) (int, error) {
			return 0, c.failures[d.Name]
		})}
		got := r.restore(t.Context(), directors, map[string]time.Duration{"held": time.Minute},
			func(context.Context, *cluster.Director) error { return nil }, func(context.Context, *cluster.Director) bool { return true })
		if !slices.Equal(got, c.restored) {
			t.Errorf("%s: %v are restored, want %v", name, got, c.restored)
		}
	}
}
