package install

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// invite returns an invitation of d1, and the result of its Wait.
func invite(t *testing.T) (i *Invitation, ended <-chan error) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "d1")
	if err := director(dir).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	i, err := Invite(dir, dir, "d1", netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	result := make(chan error, 1)
	go func() {
		name, err := i.Wait(ctx)
		if err == nil && name != "d2" {
			err = errors.New("it was " + name)
		}
		result <- err
	}()
	return i, result
}

func guest(t *testing.T, code string) Director {
	return Director{
		Dir: filepath.Join(t.TempDir(), "d2"), Name: "d2", Address: netip.MustParseAddrPort("192.0.2.12:8443"),
		Others: []netip.Addr{netip.MustParseAddr("198.51.100.12")}, Join: code,
	}
}

func TestCodeLetsOneDirectorJoin(t *testing.T) {
	t.Parallel()
	i, ended := invite(t)
	d := guest(t, i.Code())
	if err := d.Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(d.Dir, serverFile))
	if err != nil {
		t.Fatal(err)
	}
	cert, err := parseCertificate(text)
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"d2", "192.0.2.12", "198.51.100.12", "127.0.0.1", "::1"} {
		if err := cert.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
	entries, err := os.ReadDir(d.Dir)
	if err != nil || len(entries) != len(AgentFiles())+1 { // plus the state directory
		t.Errorf("the new director has %v, %v", entries, err)
	}
	err = guest(t, i.Code()).Make(t.Context())
	if want := "the join code was already used or is more than ten minutes old: run lvs-agent admit again"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a code that was used: %v", err)
	}
}

func TestCodeExpires(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "d1")
	if err := director(dir).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	i, err := Invite(dir, dir, "d1", netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancelCause(t.Context())
	late := errors.New("ten minutes are over")
	end(late)
	if name, err := i.Wait(ctx); !errors.Is(err, late) {
		t.Errorf("%q has joined, %v", name, err)
	}
	if err := guest(t, i.Code()).Make(t.Context()); err == nil || !strings.Contains(err.Error(), "more than ten minutes old") {
		t.Errorf("with an old code: %v", err)
	}
}

func TestCodeRenewsACertificate(t *testing.T) {
	t.Parallel()
	i, ended := invite(t)
	dir := filepath.Join(t.TempDir(), "d2")
	if err := (Director{Dir: dir, Name: "d2", Address: netip.MustParseAddrPort("192.0.2.12:8443")}).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	renewed, err := (Renewal{Dir: dir}).ByCode(t.Context(), i.Code())
	if err != nil || len(renewed) != 3 { // with ca.pem, because the invitation is from another CA
		t.Fatal(renewed, err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, serverFile), filepath.Join(dir, serverKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := pair.Leaf.CheckSignatureFrom(i.ca.cert); err != nil {
		t.Error(err)
	}
	if err := pair.Leaf.VerifyHostname("192.0.2.12"); err != nil {
		t.Error(err)
	}
}

// The service user must be able to read the new certificate.
func TestReadersCertificateIsMadeWhereItIsMissing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "d1")
	if err := director(dir).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, readerFile)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if made, err := AddMissing(dir, dir); made != nil || err != nil {
		t.Errorf("nothing is missing, and it made %v, %v", made, err)
	}
	server, err := os.ReadFile(filepath.Join(dir, serverFile))
	if err := errors.Join(err, os.Remove(path)); err != nil {
		t.Fatal(err)
	}
	made, err := AddMissing(dir, dir)
	if err != nil || len(made) != 1 || made[0].File != path {
		t.Fatal(made, err)
	}
	after, err := tls.LoadX509KeyPair(path, path)
	if err != nil || after.Leaf.Subject.CommonName != spec.ReaderName || bytes.Contains(before, after.Leaf.Raw) {
		t.Errorf("the certificate of %v, %v", after.Leaf.Subject, err)
	}
	if now, err := os.ReadFile(filepath.Join(dir, serverFile)); err != nil || !bytes.Equal(server, now) {
		t.Errorf("the director's own certificate is another, %v", err)
	}
}

// The code remains valid after each rejection.
func TestJoinErrorsExplainTheProblem(t *testing.T) {
	t.Parallel()
	i, ended := invite(t)
	namesake := guest(t, i.Code())
	namesake.Name = "d1"
	if err := namesake.Make(t.Context()); err == nil || !strings.Contains(err.Error(), "the name \"d1\" is already in use") {
		t.Errorf("a director of the same name: %v", err)
	}
	other := i.code
	other.fingerprint[0]++
	if err := guest(t, other.String()).Make(t.Context()); err == nil || !strings.Contains(err.Error(), "copy the most recent code") {
		t.Errorf("the code of another invitation: %v", err)
	}
	other = i.code
	other.secret[0]++
	if err := guest(t, other.String()).Make(t.Context()); err == nil || !strings.Contains(err.Error(), "the join code is no longer valid") {
		t.Errorf("another secret: %v", err)
	}
	_, err := i.code.send(t.Context(), joinRequest{Secret: i.code.secret[:], Clock: time.Now().Add(-2 * time.Hour)})
	if err == nil || !strings.Contains(err.Error(), "timedatectl set-ntp true, and run the same command again") {
		t.Errorf("a clock that is behind: %v", err)
	}
	if err := i.code.explain(os.ErrDeadlineExceeded); !strings.Contains(err.Error(), "open TCP port") {
		t.Errorf("no answer: %v", err)
	}
	full := guest(t, i.Code())
	if err := os.MkdirAll(filepath.Join(full.Dir, tokensFile), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := full.Make(t.Context()); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("a directory that has files: %v", err)
	}
	if err := guest(t, i.Code()).Make(t.Context()); err != nil {
		t.Error(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestCodesAreRecognized(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"192.0.2.11:8444", "[2001:db8::1]:8444"} {
		c := newCode(netip.MustParseAddrPort(address), []byte("certificate"))
		if got, isCode, err := parseCode(" " + c.String() + "\n"); got != c || !isCode || err != nil {
			t.Errorf("%s became %v, %v, %v", c, got, isCode, err)
		}
		if _, isCode, err := parseCode(c.String()[:40]); !isCode || err == nil {
			t.Errorf("half of %s: %v, %v", c, isCode, err)
		}
	}
	for _, dir := range []string{"/root/d1", "d1", "", "../d1/"} {
		if _, isCode, err := parseCode(dir); isCode || err != nil {
			t.Errorf("%s is a directory: %v, %v", dir, isCode, err)
		}
	}
}
