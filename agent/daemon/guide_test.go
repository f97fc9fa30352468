package daemon

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The commands of the API guide and of its further examples run verbatim, in order, and print the documented output.
func TestAPIGuide_ExamplesWork(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue("d1", netip.MustParseAddr("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	tokens := filepath.Join(dir, "tokens")
	if err := os.WriteFile(tokens, fmt.Appendf(nil, "guide write sha256:%x\n", sha256.Sum256([]byte("secret"))), 0o600); err != nil {
		t.Fatal(err)
	}
	kept, err := store.Open(filepath.Join(dir, stateFile))
	if err != nil {
		t.Fatal(err)
	}
	c := memoryConfig(t)
	c.TLS, c.Auth = &config.TLS{CertFile: cert, KeyFile: key}, &config.Auth{TokenFile: tokens}
	a := assembled(t, c, kept, func(p *host.Host) { p.Table = ipvs.NewFake() })
	begin(t, a)

	var text []byte
	for _, file := range []string{"../../templates/guides/api.md.tmpl", "../../examples/guides/api/README.md"} {
		page, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, page...)
	}

	var script, want strings.Builder
	blocks := regexp.MustCompile("(?ms)^```(sh|text)\n(.*?)^```$").FindAllStringSubmatch(string(text), -1)
	for i, b := range blocks {
		if b[1] == "text" {
			continue
		}
		if i+1 < len(blocks) && blocks[i+1][1] == "text" {
			fmt.Fprintf(&script, "{\n%s}\n", b[2])
			want.WriteString(blocks[i+1][2])
		} else {
			fmt.Fprintf(&script, "{\n%s} >>other 2>&1\n", b[2])
		}
	}
	credentials := fmt.Sprintf("mkdir .terraform.d; cp %q .terraform.d/ca.pem; echo secret >.terraform.d/token\n", ca.File())
	commands := strings.ReplaceAll(script.String(), "https://192.0.2.11:8443", "https://"+a.Address().String())
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", credentials+commands)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+dir)
	var printed strings.Builder
	cmd.Stderr = &printed
	got, err := cmd.Output()
	if err != nil {
		other, _ := os.ReadFile(filepath.Join(dir, "other"))
		t.Fatalf("%v: %s\n%s\n%s", err, printed.String(), got, other)
	}
	if diff := cmp.Diff(strings.TrimSpace(want.String()), strings.TrimSpace(string(got))); diff != "" {
		t.Errorf("printed (-guide +got):\n%s", diff)
	}
	for _, secret := range []string{"director.curl", "backup.db"} {
		if info, err := os.Stat(filepath.Join(dir, secret)); err != nil || info.Size() == 0 || info.Mode().Perm() != 0o600 {
			t.Errorf("%s is missing, empty or not private: %v, %v", secret, info, err)
		}
	}
}
