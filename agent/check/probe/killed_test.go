package probe

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyADaemonThatIsKilledRepeatedlyCounts(t *testing.T) {
	// started waits until the last background process runs the named program.
	const started = "started() { until grep -qx $1 /proc/$!/comm; do :; done; }\n"
	for body, want := range map[string]bool{
		"setsid tail -f /dev/null & started tail":                                             true,
		"tail -f /dev/null & started tail; exit 1":                                            true,
		"sleep 60 & started sleep":                                                            false,
		"{ sleep 60 & started sleep; echo; } | { read x; exec 3<&0; cat <&3 & started cat; }": false,
		"tail -f /dev/null & wait":                                                            false,
	} {
		n, path := scriptNetwork(t, started+body)
		timeout := longTimeout
		if body == "tail -f /dev/null & wait" {
			timeout = shortTimeout
		}

		var killed KilledDaemons
		for round, wantAgain := range []bool{false, want} {
			notes := &Notes{}
			ctx, cancel := WithTimeout(withNotes(t.Context(), notes), timeout)
			err := n.Script(ctx, spec.CheckScript{Command: []string{path}})
			cancel()
			if killed = killed.next(notes); killed.Again != wantAgain {
				t.Errorf("%s, round %d: %+v, %v", body, round, killed, err)
			}
		}
	}
}
