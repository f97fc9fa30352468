package provider

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	tfjson "github.com/hashicorp/terraform-json"

	labdirector "github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// devEndpoint is where the README expects `lvs-agent run --dev`.
const devEndpoint = "http://127.0.0.1:8443"

var (
	driftCommand = regexp.MustCompile(`(?m)^curl .*-X (\w+) -d '(.*)' \\\s+` + regexp.QuoteMeta(devEndpoint) + `(\S+)`)
	// changedValue matches an attribute in a rendered plan.
	changedValue = regexp.MustCompile(`(?m)^ +[-+~] (\w+) += (.+ -> .+)$`)
)

// The main README applies the quickstart, and the example's own continues with drift.
const (
	mainReadme       = "../README.md"
	quickstartReadme = "../examples/quickstart/README.md"
)

// readmeBlock returns a README's code block that contains the text.
func readmeBlock(t *testing.T, readme, text string) string {
	t.Helper()
	page, err := os.ReadFile(readme)
	if err != nil {
		t.Fatal(err)
	}

	for i, block := range strings.Split(string(page), "```") {
		if _, code, _ := strings.Cut(block, "\n"); i%2 == 1 && strings.Contains(code, text) {
			return code
		}
	}
	t.Fatalf("%s has no code block with %q", readme, text)
	return ""
}

// This compares the plan's values. internal/test/e2e/installtest compares Terraform's rendering.
func TestReadmeExampleAppliesAndShowsDrift(t *testing.T) {
	t.Parallel()
	shown := readmeBlock(t, mainReadme, `resource "lvs_virtual_server"`)
	if diff := cmp.Diff(exampleFiles(t)["quickstart/main.tf"], strings.TrimSpace(shown)); diff != "" {
		t.Fatalf("the README does not show examples/quickstart/main.tf (-file +README):\n%s", diff)
	}

	director := newDirectorsWith(t, "", "d1")["d1"]
	w := quickWorkspace(t, "", "")
	w.write(t, "main.tf", strings.Replace(shown, devEndpoint, director.url, 1))
	if output := w.must(t, "apply", "-auto-approve"); labdirector.Warnings(output) != nil {
		t.Errorf("the apply warns:\n%s", output)
	}
	w.must(t, "plan", "-detailed-exitcode")

	causeDrift(t, director.url, readmeBlock(t, quickstartReadme, "curl "))
	w.must(t, "plan", "-out=drift")
	var plan tfjson.Plan
	if err := json.Unmarshal([]byte(w.must(t, "show", "-json", "drift")), &plan); err != nil {
		t.Fatal(err)
	}

	sample := readmeBlock(t, quickstartReadme, "will be updated in-place")
	var want, got []string
	for _, match := range changedValue.FindAllStringSubmatch(sample, -1) {
		want = append(want, match[1]+" = "+match[2])
	}
	for _, c := range plan.ResourceChanges {
		if c.Change.Actions.NoOp() {
			continue
		}
		if !c.Change.Actions.Update() || !strings.Contains(sample, "# "+c.Address+" will be updated") {
			t.Errorf("the README does not show %s: %v", c.Address, c.Change.Actions)
		}
		got = append(got, changedValues("", asJSON(t, c.Change.Before), asJSON(t, c.Change.After))...)
	}

	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" || len(got) == 0 {
		t.Errorf("the plan has the changes %q (-README +plan):\n%s", got, diff)
	}

	w.must(t, "apply", "-auto-approve")
	w.must(t, "plan", "-detailed-exitcode")
}

// causeDrift sends the request of a curl command to another endpoint.
func causeDrift(t *testing.T, endpoint, commands string) {
	t.Helper()
	curl := driftCommand.FindStringSubmatch(commands)
	if curl == nil {
		t.Fatalf("nothing matches %s in:\n%s", driftCommand, commands)
	}

	request, err := http.NewRequestWithContext(t.Context(), curl[1], endpoint+curl[3], strings.NewReader(curl[2]))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}

	if err := response.Body.Close(); err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", curl[0], response.Status, err)
	}
}

func asJSON[T any](t *testing.T, value T) json.RawMessage {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// changedValues lists the differences between two values as "name = before -> after", and descends into objects.
func changedValues(name string, before, after json.RawMessage) (changes []string) {
	if string(before) == string(after) {
		return nil
	}

	var from, to map[string]json.RawMessage
	areObjects := json.Unmarshal(before, &from) == nil && json.Unmarshal(after, &to) == nil && from != nil && to != nil
	if !areObjects {
		return []string{fmt.Sprintf("%s = %s -> %s", name, before, after)}
	}

	for key := range from {
		changes = append(changes, changedValues(key, from[key], to[key])...)
	}
	return changes
}
