package spec

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestEveryCodeHasASeverityAndAStep(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("warning_codes.go")
	if err != nil {
		t.Fatal(err)
	}

	declared := regexp.MustCompile(`WarningCode = "(\w+)"`).FindAllSubmatch(source, -1)
	for _, match := range declared {
		code := WarningCode(match[1])
		kind, known := code.kind()

		isShowable := kind.step.Command != "" && kind.step.Effect != "" && (kind.step.Effect != NeedsDecision || kind.step.Condition != "")
		if !known || kind.severity == 0 || !isShowable {
			t.Errorf("%s needs a row with a severity and a step in warning_kinds.go, and has %+v", code, kind)
		}
	}

	rows := len(warningKinds)
	for _, codes := range plainWarnings {
		rows += len(codes)
	}
	if rows != len(declared) {
		t.Errorf("%d codes have %d rows", len(declared), rows)
	}
}

func TestEveryKindWithConditionsHasACode(t *testing.T) {
	t.Parallel()
	for _, kind := range ObjectKinds() {
		if _, known := kind.Problem.kind(); kind.conditions != nil && !known {
			t.Errorf("the problems of %s have the code %q", kind.Kind, kind.Problem)
		}
	}
}

func TestStepKeepsTheWholeRemedy(t *testing.T) {
	t.Parallel()
	const remedy = "give the directors more CPU"

	sent := Warnings{{Code: WarningSyncBehind, Fix: "it catches up when the load drops; if this recurs, " + remedy}}.Fields()
	if step := sent.WarningDetails[0].Step; !strings.HasSuffix(step.Advice, remedy) || step.Command == "" {
		t.Errorf("the step is %+v", step)
	}
}
