package stacks

import (
	"errors"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var testedPrograms = sync.OnceValues(FindPrograms)

// MustSite is NewSite for a long test of the agent. A failed test prints the journals.
func MustSite(t *testing.T, directors int) *Site {
	t.Helper()
	return mustSite(t, directors, container.Nspawn)
}

func mustSite(t *testing.T, directors int, runtime container.Runtime) *Site {
	t.Helper()
	testmark.Long(t)
	if !lab.HasRoot() {
		testmark.Unavailable(t, "root")
	}

	programs, err := testedPrograms()
	if err != nil {
		t.Fatal(err)
	}
	s, err := NewSite(t.Context(), programs, directors, runtime)
	if err != nil {
		t.Fatal(err)
	}
	s.UsesAgent = true

	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.Logs(t.Context()))
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// MustDeploy returns a site on which the stack is deployed with the agent, and settled.
func (k Stack) MustDeploy(t *testing.T) *Site {
	t.Helper()
	s := mustSite(t, k.Directors, k.Runtime)
	if err := k.Deploy(t.Context(), s); err != nil {
		t.Fatal(err)
	}

	// Deploy has awaited status --check. The plan cannot wait until the end of the test, whose fault lasts.
	if err := s.Terraform.CheckPlan(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// MustSurvive is Try for a test, which fails unless the final server, the status and the cost are right.
func (k Stack) MustSurvive(t *testing.T, s *Site, f Fault) Result {
	t.Helper()
	r, err := k.Try(t.Context(), s, f)
	if err := errors.Join(err, r.WrongServer, r.WrongStatus, r.WrongCost); err != nil {
		t.Fatalf("%s: %v", f.Name, err)
	}

	t.Logf("%s: gap %s, %d writes lost, served by %v, %q", f.Name, r.Gap, r.Lost, r.Servers, r.Status.Headline())
	return r
}
