package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// command runs lvs-agent with these arguments.
func command(t *testing.T, words ...string) (output string, err error) {
	t.Helper()
	root := rootCommand()
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(words)
	err = root.ExecuteContext(t.Context())
	return out.String(), err
}

func read(t *testing.T, path ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// serve runs an agent with the memory data plane in a directory created by init, and returns its endpoint.
func serve(t *testing.T, dir string) string {
	t.Helper()
	c, err := config.Load(filepath.Join(dir, "agent.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	c.Dataplane, c.Listen = config.DataplaneMemory, strings.Replace(c.Listen, ":8443", ":0", 1)
	a, err := daemon.New(c, "test", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return "https://" + a.Address().String()
}

func TestInitCreatesTwoDirectorsForOneClient(t *testing.T) {
	t.Parallel()
	first, second := filepath.Join(t.TempDir(), "d1"), filepath.Join(t.TempDir(), "d2")
	printed, err := command(t, "init", "--dir", first, "--name", "d1", "--address", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`d1 = { endpoint = "https://127.0.0.1:8443" }`, "sudo tar -cC " + first + " ca.pem token "} {
		if !strings.Contains(printed, want) {
			t.Errorf("no %s in\n%s", want, printed)
		}
	}
	printed, err = command(t, "init", "--dir", second, "--name", "d2", "--address", "127.0.0.1", "--join", first)
	if err != nil {
		t.Fatal(err)
	}
	if want := `d2 = { endpoint = "https://127.0.0.1:8443" }`; !strings.Contains(printed, want) {
		t.Errorf("no %s in\n%s", want, printed)
	}

	token := strings.TrimSpace(string(read(t, first, "token")))
	if strings.Contains(printed, token) {
		t.Error("the token is printed")
	}
	for _, endpoint := range []string{serve(t, first), serve(t, second)} {
		ca := read(t, first, "ca.pem")
		for name, c := range map[string]client.Config{
			"token":       {Token: token, CACert: ca},
			"certificate": {ClientCert: read(t, first, "client.pem"), ClientKey: read(t, first, "client-key.pem"), CACert: ca},
		} {
			c.Name, c.Endpoint = name, endpoint
			director, err := client.New(c)
			if err != nil {
				t.Fatal(err)
			}
			err = director.VRRPInstances().Delete(t.Context(), "none", client.DeleteOptions{}) // which changes nothing
			if err != nil {
				t.Errorf("with the %s: %v", name, err)
			}
		}
		anonymous, err := client.New(client.Config{Endpoint: endpoint, CACert: ca})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := anonymous.Status(t.Context()); !client.IsStatus(err, 401) {
			t.Errorf("without either: %v", err)
		}
	}

	for _, dir := range []string{first, second} {
		_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, _ error) error {
			info, err := entry.Info()
			if path == dir {
				return nil // the script directory; scripts run as another user
			}
			if err != nil || info.Mode().Perm()&0o077 != 0 {
				t.Errorf("%s is mode %v, %v: others can read it", path, info.Mode(), err)
			}
			return nil
		})
	}
	if _, err := os.Stat(filepath.Join(second, "ca-key.pem")); err == nil {
		t.Error("the second director got the key of the CA")
	}
}

// The second director runs the line that admit prints on the first.
func TestAdmitLetsASecondDirectorJoin(t *testing.T) {
	t.Parallel()
	first, second := filepath.Join(t.TempDir(), "d1"), filepath.Join(t.TempDir(), "d2")
	if _, err := command(t, "init", "--dir", first, "--name", "d1", "--address", "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	root := rootCommand()
	printed, out := io.Pipe()
	root.SetOut(out)
	root.SetArgs([]string{"admit", "--dir", first, "--address", "127.0.0.1:0"})
	admitted := make(chan error, 1)
	go func() {
		err := root.ExecuteContext(t.Context())
		admitted <- errors.Join(err, out.Close())
	}()
	lines := bufio.NewScanner(printed)
	for lines.Scan() && !strings.Contains(lines.Text(), "--join") {
		continue
	}
	words := strings.Fields(strings.ReplaceAll(lines.Text(), "'", ""))
	if len(words) != 4 || words[0] != "lvs-agent" {
		t.Fatalf("admit printed %q", lines.Text())
	}
	if _, err := command(t, append(words[1:], "--dir", second, "--name", "d2", "--address", "127.0.0.1")...); err != nil {
		t.Fatal(err)
	}
	rest, err := io.ReadAll(printed)
	if err := errors.Join(err, <-admitted); err != nil {
		t.Fatal(err)
	}
	_ = lines.Scan() // what the scanner has read already
	if !strings.Contains(lines.Text()+string(rest), "Issued a certificate to d2.") {
		t.Errorf("admit ended with %q", rest)
	}
	director, err := client.New(client.Config{
		Endpoint: serve(t, second), Token: string(read(t, first, "token")), CACert: read(t, first, "ca.pem"),
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := director.Status(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestInitOverwritesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "server-key.pem"), []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := command(t, "init", "--dir", dir, "--name", "d1", "--address", "192.0.2.11")
	if err == nil || !strings.Contains(err.Error(), "server-key.pem already exists") {
		t.Errorf("error %v", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 || string(read(t, dir, "server-key.pem")) != "mine" {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}

func TestInitRejectsInvalidFlags(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		words []string
		want  string
	}{
		"half a code":                {[]string{"--dir", t.TempDir(), "--name", "d1", "--join", "192.0.2.11:8444/abc"}, "the join code is incomplete"},
		"start in another directory": {[]string{"--dir", t.TempDir(), "--start"}, "the service reads /etc/lvs-agent"},
		"admit without start":        {[]string{"--dir", t.TempDir(), "--admit"}, "--admit requires --start"},
		"a name":                     {[]string{"--dir", t.TempDir(), "--name", "d 1"}, "is not a valid host name"},
		"an address":                 {[]string{"--dir", t.TempDir(), "--name", "d1", "--address", "d1.example"}, "use a form such as 192.0.2.11"},
		"every address":              {[]string{"--dir", t.TempDir(), "--name", "d1", "--address", "0.0.0.0:8443"}, "use a form such as 192.0.2.11"},
		"a cluster that is none":     {[]string{"--dir", t.TempDir(), "--name", "d1", "--address", "192.0.2.11", "--join", t.TempDir()}, "read the CA"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := command(t, append([]string{"init"}, tt.words...)...)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want one with %q", err, tt.want)
			}
		})
	}
}

func TestJoinCheckRejectsADirectorOfAnotherCluster(t *testing.T) {
	t.Parallel()
	first := filepath.Join(t.TempDir(), "d1")
	if _, err := command(t, "init", "--dir", first, "--name", "d1", "--address", "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	for _, join := range []string{first, ""} {
		dir := filepath.Join(t.TempDir(), "d2")
		if _, err := command(t, "init", "--dir", dir, "--name", "d2", "--address", "127.0.0.1", "--join", join); err != nil {
			t.Fatal(err)
		}
		guest := install.Director{Name: "d2", Address: netip.MustParseAddrPort(strings.TrimPrefix(serve(t, dir), "https://"))}
		if err := checkJoin(t.Context(), first, guest); (err == nil) != (join == first) {
			t.Errorf("--join %q: %v", join, err)
		}
	}
}

func TestTutorialCopiesTheCredentialsAsInitPrints(t *testing.T) {
	t.Parallel()
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	printed := install.Director{Dir: "/etc/lvs-agent", Name: "d1", Address: netip.MustParseAddrPort("192.0.2.11:8443")}.TerraformSteps()
	copying := squeeze(strings.ReplaceAll(strings.Split(printed, "\n\n")[1], "192.0.2.11", "d1"))

	if !strings.Contains(squeeze(string(read(t, "../../..", "docs/guides/getting-started.md"))), "$ "+copying+" ```") {
		t.Errorf("the tutorial lacks the command %s", copying)
	}
}

func TestDocsShowTheProviderBlockThatInitPrints(t *testing.T) {
	t.Parallel()
	printed := install.Director{Dir: "/etc/lvs-agent", Name: "d1", Address: netip.MustParseAddrPort("192.0.2.11:8443")}.
		TerraformSteps(install.Director{Name: "d2", Address: netip.MustParseAddrPort("192.0.2.12:8443")})
	_, block, _ := strings.Cut(printed, "\nprovider ")
	for _, page := range []string{"docs/index.md", "docs/guides/getting-started.md"} {
		if block == "" || !bytes.Contains(read(t, "../../..", page), []byte(block)) {
			t.Errorf("%s lacks the provider block of\n%s", page, printed)
		}
	}
}
