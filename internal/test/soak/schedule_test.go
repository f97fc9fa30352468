package soak

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/shrink"
)

func TestScheduleIsReadAsItIsPrinted(t *testing.T) {
	for seed := range uint64(200) {
		want := Schedule{randomRound(rand.New(rand.NewPCG(seed, 0)), mostFaults),
			randomRound(rand.New(rand.NewPCG(seed, 1)), mostFaults)}
		got, err := Parse(want.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("seed %d (-want +got):\n%s", seed, diff)
		}
	}
}

func TestInvalidScheduleIsRejected(t *testing.T) {
	for text, want := range map[string]string{
		"1s d1":                             "write AT HOST FAULT [FOR]",
		"x d1 killed 1s":                    `"x" is not a time`,
		"1s d1 burnt 1s":                    `there is no fault "burnt"`,
		"1s rs1 killed 1s":                  "killed happens to d1, d2",
		"1s d1 killed":                      "how long it lasts",
		"1s d1 upgraded 2s":                 "over at once",
		"0s d1 killed 5s; 3s d1 stopped 1s": "both are about the agent of d1",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

// The failure needs two steps from different rounds. Shrinking removes all others in a few runs.
func TestShrinkFindsTheShortestThatFails(t *testing.T) {
	s, err := Parse("0s d1 killed 1s; 1s d2 killed 1s; 2s rs1 dies 1s; rest; 0s d1 upgraded; 1s d2 upgraded; rest; " +
		"0s d1 cut 1s; 1s d2 cut 1s; 2s rs2 dies 1s; rest")
	if err != nil {
		t.Fatal(err)
	}
	runs := 0
	got := shrink.Rounds(s, func(s Schedule) (failed, stop bool) {
		runs++
		text := s.String()
		return strings.Contains(text, "d2 killed") && strings.Contains(text, "d1 cut"), false
	})
	if want := "1s d2 killed 1s; rest; 0s d1 cut 1s; rest"; got.String() != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if runs > 25 {
		t.Errorf("it took %d runs", runs)
	}
}

func TestShrinkStopsWhenTheTimeIsOver(t *testing.T) {
	s := Schedule{randomRound(rand.New(rand.NewPCG(1, 1)), mostFaults)}
	if got := shrink.Rounds(s, func(Schedule) (bool, bool) { return false, true }); !slices.Equal(got[0], s[0]) {
		t.Errorf("got %s, want %s", got, s)
	}
}
