package main

import (
	"io"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestKernelKeepsTheContract(t *testing.T) {
	testmark.Full(t, "sim.TestSiteKeepsTheContract")
	for name, want := range model.Contract() {
		t.Run(name, func(t *testing.T) {
			s, err := parseFlags(withPrograms(t, "-unverified", "-replay", want.Sequence))
			if err != nil {
				t.Fatal(err)
			}
			t.Parallel()
			report, err := runInGuest(t.Context(), io.Discard, s.job(s.sequences[0]))
			if err == nil {
				err = want.Check(report.Report)
			}
			if err != nil {
				t.Errorf("%v\n%s", err, report.Log)
			}
		})
	}
}
