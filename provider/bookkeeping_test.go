package provider

import (
	"net/http"
	"strings"
	"testing"
)

func TestMissedChangeThatCannotBeRecordedIsReported(t *testing.T) {
	t.Parallel()
	directors, _, apply := tolerantPair(t)
	directors["d1"].setFault(hangUp)
	directors["d2"].setFault(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/v1/missed-changes" {
			return false
		}
		w.WriteHeader(http.StatusInsufficientStorage)
		return true
	})
	output := apply(layout{service: "web", form: "for_each", servers: []int{21, 23}})
	for _, want := range []string{"22:80 Was Not Recorded", "23:80 Was Not Recorded", "delete the object through its API"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
}

func TestSavedMistakeFailsAfterAPlanThatRetiresTheService(t *testing.T) {
	t.Parallel()
	_, block := oneAgent(t)
	plugin := buildProvider(t)
	w, request := newWorkspace(t, plugin, "", block("")), newWorkspace(t, plugin, "", block(""))
	w.write(t, "provider.tf", `provider "lvs" {}`)
	request.write(t, "provider.tf", `provider "lvs" {}`)
	w.write(t, "main.tf", editedSite{"singles", 100, 100, 80, 21, 1}.hcl())
	w.must(t, "apply", "-auto-approve")
	mistake := editedSite{"singles", 101, 100, 80, 21, 1}.hcl()
	w.write(t, "main.tf", mistake)
	w.must(t, "plan", "-out=saved")

	retired, _, _ := strings.Cut(mistake, `resource "lvs_virtual_server"`)
	request.write(t, "main.tf", retired)
	if output := request.must(t, "plan", "-state="+w.dir+"/terraform.tfstate"); !strings.Contains(output, "3 to destroy") {
		t.Fatalf("the other plan:\n%s", output)
	}
	if output, code := w.terraform(t, "apply", "saved"); code == 0 || !strings.Contains(strings.Join(strings.Fields(output), " "), "removes its address") {
		t.Errorf("the apply exits with %d:\n%s", code, output)
	}
}
