package probe

import (
	"cmp"
	"strings"
	"testing"
	"time"
)

func TestOnlyALastingDisconnectIsReported(t *testing.T) {
	t.Parallel()

	// The readings are 10 s apart. Those of PostgreSQL have a replay position.
	for name, c := range map[string]struct{ readings, want string }{
		"lost source":           {"connected connect handshake connecting connected", "running - - disconnected running"},
		"two reconnects":        {"connect connected connected connect", "- running running -"},
		"initial sync":          {"handshake sync sync sync connected", "- unknown unknown unknown running"},
		"paused":                {"paused@1", "stopped"},
		"only an archive":       {"archive@1 archive@1 archive@1", "unknown unknown unknown"},
		"local WAL":             {"unconfigured@1 unconfigured@2 unconfigured@3 unconfigured@3 unconfigured@3", "- - - - unconfigured"},
		"removed WAL":           {"disconnected@1 disconnected@1 streaming@1 disconnected@1", "- - running disconnected"},
		"archive as a fallback": {"disconnected@1 disconnected@1 disconnected@1 disconnected@2", "- - disconnected disconnected"},
	} {
		var reading ReplicaReading
		var states []string
		now := time.Now()

		for word := range strings.FieldsSeq(c.readings) {
			facts, _ := redisRole{"slave", "192.0.2.1", word}.link(t.Context())
			if state, replayed, isPostgreSQL := strings.Cut(word, "@"); isPostgreSQL {
				facts = postgreSQLLink(state, replayed)
			}

			now = now.Add(10 * time.Second)
			reading = reading.after(facts, now)
			states = append(states, cmp.Or(string(reading.Link.State), "-"))
		}

		if got := strings.Join(states, " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
