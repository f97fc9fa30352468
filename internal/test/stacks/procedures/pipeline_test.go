package procedures

import (
	"fmt"
	"strings"
	"testing"
)

// checkOut copies the configuration to a job's directory, which shares the admin's state. The directory is also the job's home, with
// the provider and the CA but no token.
func (s *site) checkOut(t *testing.T, dir string) {
	t.Helper()
	s.write(t, dir+"/backend.tf", "terraform {\n  backend \"local\" { path = \"/root/terraform.tfstate\" }\n}\n")
	s.run(t, admin, "cd "+dir+"; cp ~/{main.tf,terraform.tfvars,.terraform.lock.hcl} .; "+
		"mkdir .terraform.d; cp -al ~/.terraform.d/{plugins,ca.pem} .terraform.d")
}

// job returns a command that runs a script in a checkout, with a token that was created on d1.
func (s *site) job(t *testing.T, dir, token, script string) string {
	t.Helper()
	secret := strings.TrimSpace(s.run(t, "d1", "cat "+token+".token"))
	return fmt.Sprintf("(cd %s; unset TF_CLI_ARGS_apply; export HOME=$PWD LVS_TOKEN=%s\n%s)", dir, secret, script)
}

func (s *site) detectDrift(t *testing.T) {
	blocks := guide(t, "runbooks", "Detect drift in CI").blocks(t, "sh")
	s.enter(t, parseBlock(blocks[0], true)...)
	s.checkOut(t, "drift")
	job := s.job(t, "drift", "drift", blocks[1])
	s.run(t, admin, job, "No changes")

	s.callAPI(t, "d2", "PUT", "check-scripts/stray", `{"unit": "nginx.service"}`)
	s.runWithStatus(t, admin, job, 2, "lvs_check_script stray on d2")
	s.callAPI(t, "d2", "DELETE", "check-scripts/stray", "")
}

func (s *site) mergePullRequests(t *testing.T) {
	s.follow(t, "safe-changes", "Prepare the jobs")
	s.edit(t, `provider "lvs" \{\n`, strings.TrimSuffix(readFile(t, "examples/guides/pipelines/plan-id.tf"), "}\n"))
	plan := guide(t, "safe-changes", "Plan a pull request").blocks(t, "shell")[0]
	apply := guide(t, "safe-changes", "Apply after the merge").blocks(t, "shell")[0]

	// The second pull request builds on the first, and is planned before the first is merged.
	s.edit(t, `unit = "nginx.service"`, "unit = \"nginx.service\"\nrise = 2")
	for _, dir := range []string{"first", "second", "merged"} {
		s.checkOut(t, dir)
	}
	s.run(t, admin, "sed -i 's/priority = 100/priority = 110/' second/main.tf")
	s.run(t, admin, s.job(t, "first", "ci-plan", plan), "1 to change")
	s.run(t, admin, s.job(t, "second", "ci-plan", plan), "2 to change")

	s.run(t, admin, "cp first/tfplan merged")
	wantNoWarning(t, s.run(t, admin, s.job(t, "merged", "ci-apply", apply), "1 changed"))
	s.run(t, "d2", "lvs-agent history --caller ci-apply", "rise: 1 -> 2")

	s.runWithStatus(t, admin, s.job(t, "second", "ci-apply", apply), 1, "Saved plan is stale")
	s.runWithStatus(t, admin, s.job(t, "second", "ci-plan", "terraform apply -auto-approve"), 1, "the token from LVS_TOKEN is not permitted")
}
