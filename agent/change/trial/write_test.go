package trial

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestFurtherTrialSeesTheWriteAndItsAmendments(t *testing.T) {
	t.Parallel()
	w := Write{Preview: func(before spec.Desired) (spec.Desired, error) { return before.With(st.Server(3)) }}
	deletes1 := func(_, _ spec.Desired) ([]spec.Change, error) { return given{st.Delete(1)}, nil }

	for want, admission := range map[string]Admission{"1 2 3": {}, "2 3": {Amend: deletes1}} {
		var got string
		_, err := admission.And(st.State(), w, func(_, after spec.Desired) (func(), error) {
			got = st.Weighted(after)
			return func() {}, nil
		})
		if err != nil || got != want {
			t.Errorf("the trial sees %q with error %v, want %q", got, err, want)
		}
	}
}
