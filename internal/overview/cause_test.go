package overview

import "testing"

func TestCauseReadsAsASentence(t *testing.T) {
	for want, cause := range map[string]Cause{
		"For web on d1, a check fails": {Object: "web", Hosts: "d1", Evidence: "a check fails"},
		"For web, a check fails":       {Object: "web", Evidence: "a check fails"},
		"On d1 and d2, a check fails":  {Hosts: "d1 and d2", Evidence: "a check fails"},
		"d2 does not respond":          because("d2 does not respond"),
	} {
		if got := cause.Sentence(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
