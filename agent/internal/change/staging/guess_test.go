package staging

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestStageThatRestsOnAGuessIsReported(t *testing.T) {
	t.Parallel()
	onlyUpdate := note("b", simple, updates)
	move := note("a", updates, moves, dropsVIP)
	renumber := st.Instance("vi", 101)

	for name, c := range map[string]struct {
		notes notes
		write spec.Change
		warns bool
	}{
		"the only plan":                          {notes: notes{note("a", updates, adds3)}, write: st.Web(check)},
		"both plans continue":                    {notes: notes{note("b", updates, adds3), note("a", updates, adds3)}, write: st.Web(check)},
		"both plans are complete":                {notes: notes{onlyUpdate, note("a", updates)}, write: st.Web(check)},
		"one plan awaits a server":               {notes: notes{onlyUpdate, note("a", updates, adds3)}, write: st.Web(check), warns: true},
		"one plan awaits unknown servers":        {notes: notes{onlyUpdate, note("a", updates, addsUnknown)}, write: st.Web(check), warns: true},
		"one plan awaits a VIP":                  {notes: notes{onlyUpdate, note("a", updates, addsVIP)}, write: st.Web(check), warns: true},
		"an unrelated object with the same name": {notes: notes{note("b", simple), note("a", adds3)}, write: st.Instance("web", 102)},
		"the only plan moves the service":        {notes: notes{move}, write: renumber},
		"one plan moves the service":             {notes: notes{note("b", updates, dropsVIP), move}, write: renumber, warns: true},
	} {
		before := planned(c.notes)
		w := Write{Object: c.write.Kind.Named(c.write.Key), By: applier, Before: before, After: st.With(before, c.write)}

		warnings := w.Guesses(st.With(w.After, st.Stage(before)))
		if got := len(warnings) > 0; got != c.warns {
			t.Errorf("%s: warnings %v, want any: %t", name, warnings, c.warns)
		}
	}
}
