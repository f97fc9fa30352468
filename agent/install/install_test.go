package install

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func director(dir string) Director {
	return Director{Dir: dir, Name: "d1", Address: netip.MustParseAddrPort("192.0.2.11:8443")}
}

func TestConfigInTheDefaultDirectoryUsesThePackagesUsers(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]struct{ user, state string }{
		"/etc/lvs-agent": {"lvs-check", "/var/lib/lvs-agent"},
		"/home/me/d1":    {config.DefaultScriptUser, "/home/me/d1/state"},
	} {
		c, err := config.Parse("agent.hcl", director(dir).config())
		if err != nil {
			t.Errorf("%s: %v", dir, err)
			continue
		}
		if c.Scripts.User != want.user || c.StateDir != want.state {
			t.Errorf("%s: scripts run as %s, and the state is in %s; want %v", dir, c.Scripts.User, c.StateDir, want)
		}
	}
}

func TestMakeCanBeRetriedAfterAFailedChown(t *testing.T) {
	t.Parallel()
	d := director(t.TempDir())
	failingChown := func(string) error { return os.ErrPermission }
	if err := d.createAll([]file{{name: caKeyFile}, {name: caFile}}, failingChown); !errors.Is(err, os.ErrPermission) {
		t.Fatalf("error = %v, want that of chown", err)
	}

	if err := d.Make(t.Context()); err != nil {
		t.Errorf("the retry failed: %v", err)
	}
}

// It contains the script directory, and scripts run as a different user.
func TestDirectoryIsTraversableAndFilesArePrivate(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "etc", "lvs-agent")
	if err := director(dir).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o755 {
		t.Errorf("the directory is mode %v, %v", info.Mode(), err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) == 0 {
		t.Fatal(entries, err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s is mode %v, %v: others can read it", e.Name(), info.Mode(), err)
		}
	}
}

func TestLifetimesOfCertificatesAndCA(t *testing.T) {
	t.Parallel()
	now := time.Now()
	files, err := director("/etc/lvs-agent").files(t.Context(), now)
	if err != nil {
		t.Fatal(err)
	}
	certificates := map[string]*x509.Certificate{}
	for _, f := range files {
		if block, _ := pem.Decode(f.data); block != nil && block.Type == "CERTIFICATE" {
			if certificates[f.name], err = x509.ParseCertificate(block.Bytes); err != nil {
				t.Fatal(err)
			}
		}
	}
	roots := x509.NewCertPool()
	roots.AddCert(certificates[caFile])
	day := 24 * time.Hour
	for name, use := range map[string]x509.ExtKeyUsage{serverFile: x509.ExtKeyUsageServerAuth, clientFile: x509.ExtKeyUsageClientAuth} {
		for after, good := range map[time.Duration]bool{-2 * time.Hour: false, -time.Minute: true, 2 * 365 * day: true, 825 * day: false} {
			_, err := certificates[name].Verify(
				x509.VerifyOptions{Roots: roots, CurrentTime: now.Add(after), KeyUsages: []x509.ExtKeyUsage{use}},
			)
			if (err == nil) != good {
				t.Errorf("%s after %s: %v, want that it is good: %v", name, after, err, good)
			}
		}
	}
	if end := certificates[caFile].NotAfter; end.Before(now.Add(9 * 365 * day)) {
		t.Errorf("the authority ends at %s", end)
	}
}

// The new certificate has the same names and owner, and a new key.
func TestRenewedCertificatesKeepTheirNames(t *testing.T) {
	t.Parallel()
	first, second := filepath.Join(t.TempDir(), "d1"), filepath.Join(t.TempDir(), "d2")
	if err := director(first).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	joined := Director{Dir: second, Name: "d2", Address: netip.MustParseAddrPort("[2001:db8::2]:8443"), Join: first}
	if err := joined.Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(second, serverKeyFile), 0o640); err != nil {
		t.Fatal(err)
	}
	load := func(path ...string) *x509.Certificate {
		t.Helper()
		data, err := os.ReadFile(filepath.Join(path...))
		if err != nil {
			t.Fatal(err)
		}
		c, err := parseCertificate(data)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	for _, tt := range []struct {
		dir   string
		files []string
	}{{first, []string{serverFile, clientFile, readerFile}}, {second, []string{serverFile, readerFile}}} {
		before := map[string]*x509.Certificate{}
		for _, name := range tt.files {
			before[name] = load(tt.dir, name)
		}
		renewed, err := (Renewal{Dir: tt.dir}).WithCA(first)
		if err != nil || len(renewed) != len(tt.files) {
			t.Fatalf("renewed %v, %v", renewed, err)
		}
		for _, name := range tt.files {
			old, now := before[name], load(tt.dir, name)
			if now.Subject.CommonName != old.Subject.CommonName || !slices.Equal(now.DNSNames, old.DNSNames) ||
				fmt.Sprint(now.IPAddresses) != fmt.Sprint(old.IPAddresses) ||
				!slices.Equal(now.ExtKeyUsage, old.ExtKeyUsage) {
				t.Errorf(
					"%s was for %s %v %v and is for %s %v %v",
					name,
					old.Subject,
					old.DNSNames,
					old.IPAddresses,
					now.Subject,
					now.DNSNames,
					now.IPAddresses,
				)
			}
			if now.SerialNumber.Cmp(old.SerialNumber) == 0 {
				t.Errorf("%s is the old one", name)
			}
			if err := now.CheckSignatureFrom(load(first, caFile)); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if _, err := tls.LoadX509KeyPair(
			filepath.Join(tt.dir, serverFile),
			filepath.Join(tt.dir, serverKeyFile),
		); err != nil {
			t.Error(err)
		}
	}
	if info, err := os.Stat(filepath.Join(second, serverKeyFile)); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the key is mode %v, %v", info.Mode(), err)
	}
	otherCluster := filepath.Join(t.TempDir(), "other")
	if err := director(otherCluster).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	before := load(first, serverFile)
	if _, err := (Renewal{Dir: first}).WithCA(otherCluster); err == nil || !strings.Contains(err.Error(), "was not issued by the CA") {
		t.Errorf("by another CA: %v", err)
	}
	if !load(first, serverFile).Equal(before) {
		t.Error("it was renewed by another CA")
	}
	if _, err := (Renewal{Dir: first}).WithCA(second); err == nil || !strings.Contains(err.Error(), "read the CA key") {
		t.Errorf("without the CA's key: %v", err)
	}
}
