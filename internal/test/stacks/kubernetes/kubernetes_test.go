package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const readinessUnknown = "NOT CHECKED: whether the service behind kubernetes-readyz is ready"

func TestCertificateAddsReadiness(t *testing.T) {
	t.Parallel()
	testmark.Long(t)
	stack := WithoutCertificate()
	s := deploy(t, stack)
	if status := s.Directors[1].Status(t.Context()); !strings.Contains(status.Text, readinessUnknown) {
		t.Errorf("status without a certificate:\n%s", status.Text)
	}

	stack.MustSurvive(t, s, expiredCertificate())

	onlyNewKey := strings.Replace(moduleWith(expiredUser), expiredUser+"-key", checkUser+"-key", 1)
	if output, err := s.Apply(t.Context(), onlyNewKey); err == nil || !strings.Contains(output, "client_cert_pem") {
		t.Errorf("a new key without its certificate is not rejected:\n%s", output)
	}

	if _, err := s.Apply(t.Context(), moduleWith(checkUser)); err != nil {
		t.Fatal(err)
	}
	if err := s.AwaitAllIsWell(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantNoKeyInState(t, s)

	result := stack.MustSurvive(t, s, etcdLoss())
	if result.Lost > 0 || strings.Contains(result.Status.Text, readinessUnknown) {
		t.Errorf("%d writes are lost; status with a certificate:\n%s", result.Lost, result.Status.Text)
	}
}

func TestVIPLeavesCrashedServerDespiteExpiredCertificate(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestCertificateAddsReadiness")
	stack := WithCertificate()
	s := deploy(t, stack)

	stack.MustSurvive(t, s, expiredCertificate())
	stack.MustSurvive(t, s, stacks.Crash(unit))
}

func deploy(t *testing.T, stack stacks.Stack) *stacks.Site {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		testmark.Unavailable(t, program)
	}
	return stack.MustDeploy(t)
}

func wantNoKeyInState(t *testing.T, s *stacks.Site) {
	t.Helper()
	state, err := os.ReadFile(filepath.Join(s.Terraform.Dir(), "terraform.tfstate"))
	if err != nil {
		t.Fatal(err)
	}
	if text := string(state); !strings.Contains(text, "BEGIN CERTIFICATE") || strings.Contains(text, "PRIVATE KEY") {
		t.Errorf("the state must have the certificate, and not its key:\n%s", text)
	}
}
