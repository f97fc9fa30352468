package install

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
)

func installed(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := director(dir).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	return dir
}

func contents(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestRenewalWithOfflineKeysAddsAnAddress(t *testing.T) {
	t.Parallel()
	dir, safe := installed(t), t.TempDir()
	for _, name := range []string{caKeyFile, clientKeyFile, caFile} {
		if err := os.Link(filepath.Join(dir, name), filepath.Join(safe, name)); err != nil || name != caFile && os.Remove(filepath.Join(dir, name)) != nil {
			t.Fatal(name, err)
		}
	}
	before := contents(t, dir, clientFile)
	if _, err := (Renewal{Dir: dir, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.13")}}).WithCA(safe); err != nil {
		t.Fatal(err)
	}
	if _, err := pemfile.KeyPair([]byte(contents(t, dir, clientFile)), []byte(contents(t, safe, clientKeyFile))); err != nil || contents(t, dir, clientFile) == before {
		t.Errorf("client.pem was not renewed for the offline key: %v", err)
	}
	if server, err := readCertificate(filepath.Join(dir, serverFile)); err != nil || server.VerifyHostname("192.0.2.13") != nil || server.VerifyHostname("192.0.2.11") != nil {
		t.Errorf("server.pem lacks an address: %v", err)
	}
}

func TestRenewalWithAnotherCASwitchesToIt(t *testing.T) {
	t.Parallel()
	dir, other := installed(t), installed(t)
	oldTokens := contents(t, dir, tokensFile)
	invitation, err := Invite(other, other, "successor", netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = invitation.Wait(t.Context()) }()
	if _, err := (Renewal{Dir: dir}).ByCode(t.Context(), invitation.Code()); err != nil {
		t.Fatal(err)
	}
	kept, _ := filepath.Glob(filepath.Join(dir, "previous-ca-*", tokensFile))
	if contents(t, dir, caFile) != contents(t, other, caFile) || contents(t, dir, tokensFile) != contents(t, other, tokensFile) ||
		len(kept) != 1 || contents(t, kept[0]) != oldTokens {
		t.Errorf("the director has not moved, or its previous tokens are lost: %q", kept)
	}
}

func TestBundleThatDoesNotFitChangesNothing(t *testing.T) {
	t.Parallel()
	ca, dir, path := installed(t), installed(t), filepath.Join(t.TempDir(), "bundle")
	if _, err := (Director{Name: "d2", Address: netip.MustParseAddrPort("192.0.2.12:8443"), Join: ca}).IssueBundle(path); err != nil {
		t.Fatal(err)
	}
	whole, before := contents(t, path), contents(t, dir, serverFile)
	for text, want := range map[string]string{"\uFEFF" + whole + "\r\n": "is the bundle of d2", whole[:len(whole)-10]: "is truncated", "": "is truncated"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := (Director{Dir: dir}).InstallBundle(t.Context(), path); err == nil || !strings.Contains(err.Error(), want) || contents(t, dir, serverFile) != before {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestNextStepsQuoteNamesThatAreNoIdentifiers(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"lb1.example.com": `"lb1.example.com" = {`, "1lb": `"1lb" = {`, "lb-1": ` lb-1 = {`} {
		if text := (Director{Name: name}).NextSteps(); !strings.Contains(text, want) {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
