package main

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDoctorReportsLocationCauseAndFix(t *testing.T) {
	t.Parallel()
	var output strings.Builder
	printReport(&output, doctor.Report{
		Findings: []doctor.Finding{
			{Where: "lvs-agent", Cause: "it would not start: this\nand that", Remedy: "mend that"},
			{Where: "real server web/192.0.2.21:80", Cause: "it fails its health check: connection refused"},
		},
		Unseen: []doctor.Unseen{{Name: "partner_differs", Reason: "name it"}},
	})
	want := `lvs-agent
    it would not start: this
    and that
    -> mend that

real server web/192.0.2.21:80
    it fails its health check: connection refused

not checked: partner_differs: name it
`
	if diff := cmp.Diff(want, output.String()); diff != "" {
		t.Errorf("said (-want +got):\n%s", diff)
	}
}

// If no agent is running, doctor explains why.
func TestDoctorReadsTheConfigOfAStoppedAgent(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "agent.hcl")
	for text, want := range map[string]string{
		"listen = 1\nnonsense\n": "agent.hcl:2",
		"state_dir = \"/nonexistent\"\ntls {\n  cert_file = \"a\"\n  key_file = \"b\"\n}\nauth {\n  token_file = \"c\"\n}\n": "",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		d := doctorTarget{file: file}.collect(t.Context())
		if d.Down == nil || (d.Unstartable != nil) != (want != "") || want != "" && !strings.Contains(d.Unstartable.Error(), want) {
			t.Errorf("%s: it is down for %v, and would not start for %v", text, d.Down, d.Unstartable)
		}
	}
}

func TestDoctorReadsAPartnerWhileAnotherOneIsSilent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "agent.hcl")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	silent, err := net.Listen("unix", dir+"/a")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }()
	statusAt(t, dir+"/b", "d3")

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	target := doctorTarget{file: file, partners: []string{"unix://" + dir + "/a", "unix://" + dir + "/b"}}
	others, err := target.readPartners(ctx, &spec.Snapshot{})

	if got := snapshotsOf(others); len(got) != 1 || got[0].Name != "d3" {
		t.Errorf("read %+v, want the snapshot of d3", others)
	}
	if err == nil || !strings.Contains(err.Error(), dir+"/a") {
		t.Errorf("the error is %v, want one that names the silent director", err)
	}
}
