package trial

import (
	"os"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestDecisionRecordListsTheRulesInOrder(t *testing.T) {
	t.Parallel()
	record, err := os.ReadFile("../../../docs/decisions/applying-changes.md")
	if err != nil {
		t.Fatal(err)
	}

	var documented []string
	for _, row := range regexp.MustCompile(`(?m)^\| \d+\. (.+?) \|`).FindAllSubmatch(record, -1) {
		documented = append(documented, string(row[1]))
	}

	var implemented []string
	for _, r := range rulesBeforeTrial {
		implemented = append(implemented, r.name)
	}

	if diff := cmp.Diff(implemented, documented); diff != "" {
		t.Errorf("rules (-implemented +documented):\n%s", diff)
	}
}

func TestRetryOfAnUnchangedServiceLeavesItsStageToTheServers(t *testing.T) {
	broken := staged(st.Web(typo))
	scenarios{
		"no servers follow":        {broken, write(st.Web(typo), "rejected: status 404")},
		"a removal follows":        {broken, plan(removes(1)), write(st.Web(typo), "staged 1 2")},
		"unknown servers follow":   {broken, plan(addsUnknown), write(st.Web(typo), "staged 1 2")},
		"the service is corrected": {broken, plan(updates, removes(1)), write(st.Web(newCheck), "runs 1 2")},
	}.run(t)
}

func TestRetryDuringAnOutageEndsOnlyAStageThatCanServe(t *testing.T) {
	outage, stillBroken := with(st.Web(typo)), st.Web(typo, `"scheduler":"rr"`)
	scenarios{
		"it fails too": {outage, staged(stillBroken), write(stillBroken, "staged 1 2")},
		"it serves":    {outage, staged(st.Web(newCheck)), write(st.Web(newCheck), "runs 1 2")},
	}.run(t)
}

func TestDestroyWaitsForNoReplacementOnceAGroupHasTakenOver(t *testing.T) {
	scenarios{
		"single servers": {plan(removes(1), adds3), write(st.Delete(1), "staged 1 2")},
		"a group":        {with(st.Grouped()), plan(removes(1), adds3), write(st.Delete(1), "runs 2")},
	}.run(t)
}

func TestAmbiguousWriteIsRejectedIfHalfOfAnEditCouldRemain(t *testing.T) {
	const ambiguous = "rejected: cannot tell what this apply does"
	larger, harmless := plan(updates, writes(weightOf{3: 1, 4: 1})), st.Web(`"scheduler":"rr"`)
	scenarios{
		"it would be staged":   {plan(simple, updates), larger, write(st.Web(newCheck), ambiguous)},
		"it would take effect": {plan(simple, updates), larger, write(harmless, "runs 1 2")},
		"both plans continue":  {plan(updates, adds3), larger, write(harmless, ambiguous)},
	}.run(t)
}
