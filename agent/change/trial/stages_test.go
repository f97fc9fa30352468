package trial

import (
	"io"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func switched(want int) step {
	return func(t *testing.T, d *director) {
		if d.switches != want {
			t.Errorf("%d stages have ended, want %d", d.switches, want)
		}
	}
}

func reviewAfter(wait time.Duration, want string) step {
	return func(t *testing.T, d *director) {
		time.Sleep(wait)
		d.ReviewStages(t.Context(), time.Now())
		d.expect(t, nil, want)
	}
}

// blockedMove moves the service to a VIP that its servers do not accept.
func blockedMove(t *testing.T, d *director) {
	with(st.Instance("new", 101))(t, d)
	dropsIf(func(p path, _ netip.AddrPort) bool { return p.vip == st.VIP(101) })(t, d)
	write(st.Web(newVIP), "blocked 1 2")(t, d)
}

func TestStageEndsWhenTheNewFormServesOrItExpires(t *testing.T) {
	scenarios{
		"abandoned": {
			staged(st.Delete(1)),
			reviewAfter(9*time.Minute, "staged 1 2"),
			reviewAfter(time.Minute, "runs 2"),
			switched(1),
		},
		"rolled back": {
			staged(st.Weight(1, 0), st.Weight(2, 0)),
			reviewAfter(23*time.Hour, "staged 1 2"),
			reviewAfter(time.Hour, "runs 1 2"),
		},
		"destroyed servers keep serving": {
			staged(st.Delete(1), st.Delete(2)),
			reviewAfter(48*time.Hour, "staged 1 2"),
			write(st.Server(3), "runs 3"),
		},
		"they are down at the deadline": {
			with(st.Web(typo)),
			staged(st.Delete(1), st.Delete(2)),
			reviewAfter(24*time.Hour, "staged 1 2"),
		},
		"below a needed quorum in an outage": {
			with(st.Web(quorum2, sorry, typo)),
			staged(st.Web(quorum2, sorry), st.Delete(1)),
			reviewAfter(time.Hour, "staged 1 2"),
		},
		"no VIP":                  {staged(st.Web(newVIP)), reviewAfter(time.Hour, "staged 1 2")},
		"servers on the old port": {staged(st.Web(`"port":81`)), reviewAfter(time.Hour, "staged 1 2")},
		"only a backup server": {
			staged(st.Delete(1), st.Server(2, backup)),
			reviewAfter(time.Hour, "staged 1 2"),
		},
		"connections prevent direct routing": {
			with(st.Web(nat)),
			staged(st.Web()),
			duringNextTrial(connected),
			reviewAfter(time.Hour, "staged 1 2"),
		},
		"server is drained during the review": {
			staged(st.Delete(1)),
			duringNextTrial(with(st.Drain(2))),
			reviewAfter(time.Hour, "staged 1 2"),
		},
		"disk fails": {
			staged(st.Delete(1)),
			func(_ *testing.T, d *director) { d.diskErr = io.ErrShortWrite },
			reviewAfter(time.Hour, "staged 1 2"),
			switched(0),
		},
		"servers accept the VIP": {
			blockedMove,
			reviewAfter(0, "blocked 1 2"),
			dropsIf(func(path, netip.AddrPort) bool { return false }),
			reviewAfter(0, "runs 1 2"),
		},
		"update after all servers left": {
			staged(st.Delete(1), st.Delete(2)),
			write(st.Web(newCheck), "rejected"),
		},
		"half of a replacement": {
			staged(st.Web(typo)),
			plan(writes(weightOf{1: 0, 3: 1})),
			write(st.Weight(1, 0), "staged 1 2"),
		},
		"rest of the plan is pending": {
			staged(st.Web(newCheck)),
			plan(writes(weightOf{1: 0, 2: 5})),
			write(st.Weight(1, 0), "staged 2"),
		},
		"corrected":        {staged(st.Web(typo)), write(st.Web(newCheck), "runs 1 2")},
		"unverified write": {staged(st.Web(typo)), write(st.Web(typo), "runs 1 2", unverified)},
	}.run(t)
}

// rolledBack marks the stage as one whose end has stopped traffic.
func rolledBack(t *testing.T, d *director) {
	stage := d.state.Stages["web"]
	stage.RolledBack = true
	with(spec.Change{Kind: spec.KindStage, Key: "web", Value: stage})(t, d)
}

func TestStageThatWasRolledBackEndsOnlyAfterAnotherWrite(t *testing.T) {
	scenarios{
		"it passes its trial": {
			staged(st.Delete(1)),
			rolledBack,
			reviewAfter(48*time.Hour, "staged 1 2"),
		},
		"a server is taken out": {
			staged(st.Web(newCheck)),
			rolledBack,
			write(st.Delete(1), "staged 2"),
			reviewAfter(time.Hour, "staged 2"),
		},
		"it expires": {
			staged(st.Weight(1, 5)),
			rolledBack,
			reviewAfter(24*time.Hour, "runs 1 2"),
		},
		"it is reverted": {
			staged(),
			rolledBack,
			reviewAfter(time.Hour, "runs 1 2"),
		},
		"it is corrected": {
			staged(st.Delete(1)),
			rolledBack,
			write(st.Server(3), "runs 2 3"),
		},
		"a correction is abandoned": {
			staged(st.Delete(1)),
			rolledBack,
			plan(writes(weightOf{3: 1, 4: 1})),
			write(st.Server(3), "staged 1 2 3"),
			reviewAfter(time.Hour, "runs 2 3"),
		},
	}.run(t)
}

func TestServersCanBeTakenOutDuringAStage(t *testing.T) {
	const hysteresis = `"quorum":{"weight":3,"hysteresis":1}`
	tracker := st.Instance("vi", 100, `"track_virtual_servers":{"web":{}}`)
	scenarios{
		"delete": {
			staged(st.Web(typo)),
			write(st.Delete(1), "staged 2"),
			write(st.Delete(2), "runs nothing"),
		},
		"planned weight 0": {
			staged(st.Web(typo)),
			plan(writes(weightOf{1: 0, 2: 1})),
			write(st.Weight(1, 0), "staged 2"),
		},
		"weight 0 and back": {
			blockedMove,
			write(st.Weight(1, 0), "blocked 2"),
			write(st.Weight(1, 3), "blocked 1*3 2"),
		},
		"last healthy server": {
			with(st.Server(2, typo)),
			staged(st.Web(typo)),
			write(st.Weight(1, 0), "rejected"),
			write(st.Delete(1), "staged 2"),
		},
		"last undrained server": {
			with(st.Drain(2), st.Server(90)),
			staged(st.Web(typo)),
			write(st.Weight(1, 0), "rejected"),
		},
		"below quorum": {
			with(st.Web(quorum2)),
			staged(st.Web(typo)),
			write(st.Weight(1, 0), "staged 2"),
		},
		"below a needed quorum": {
			with(st.Web(hysteresis, sorry), st.Server(3)),
			staged(st.Web(typo)),
			write(st.Weight(1, 0), "staged 2 3"),
			write(st.Weight(2, 0), "rejected"),
		},
		"backup server and a needed quorum": {
			with(st.Web(quorum2), tracker, st.Server(3, backup)),
			staged(st.Web(quorum2, typo)),
			write(st.Weight(1, 0), "staged 2 3"),
		},
		"removal completes the edit": {staged(st.Web(newCheck)), write(st.Delete(1), "runs 2")},
		"removal in the plan of a blocked move": {
			with(st.Instance("new", 101)),
			plan(updates, removes(1)),
			write(st.Delete(1), "runs 2"),
			write(st.Web(newVIP, needsVIP), "blocked 2"),
		},
		"replacement in the plan of a blocked move": {
			with(st.Instance("new", 101), st.Weight(3, 0)),
			plan(updates, removes(1), adds3),
			write(st.Delete(1), "staged 1 2"),
			write(st.Server(3), "staged 1 2 3"),
			write(st.Web(newVIP, needsVIP), "blocked 1 2"),
		},
	}.run(t)
}

func TestLimitedTokenLeavesAnotherStageInPlace(t *testing.T) {
	limit, err := grant.Parse("servers:web@10.0.0.0/24")
	if err != nil {
		t.Fatal(err)
	}
	limited := func(w *Write) { w.Permits = limit.Permits }
	scenarios{
		"weight": {staged(st.Web(newCheck)), write(st.Weight(1, 5), "staged 1*5 2", limited)},
		"deletes": {
			staged(st.Web(newCheck)),
			write(st.Delete(1), "staged 2", limited),
			write(st.Delete(2), "staged nothing", limited),
		},
		"unverified create":       {blockedMove, write(st.Server(3), "blocked 1 2 3", limited, unverified)},
		"stage within its limits": {staged(st.Delete(1)), write(st.Server(3), "runs 2 3", limited)},
	}.run(t)
}
