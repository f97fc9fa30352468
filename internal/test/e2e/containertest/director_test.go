package containertest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// director is a VM with a container engine.
type director struct {
	*machine.Machine
	engine
	address string
	api     *http.Client
}

// bootDirectors returns d1 at 192.0.2.11, d2 at 192.0.2.12 and so on, each with the image loaded.
func bootDirectors(t *testing.T, network *lab.Network, engines ...engine) (all []*director) {
	t.Helper()
	var booting errgroup.Group
	for i, e := range engines {
		address := fmt.Sprintf("192.0.2.%d", 11+i)
		m, err := machine.Add(network, fmt.Sprintf("d%d", i+1), netip.MustParsePrefix(address+"/24"),
			netip.MustParsePrefix(fmt.Sprintf("2001:db8::%d/64", 11+i)))
		if err != nil {
			t.Fatal(err)
		}
		d := &director{Machine: m, engine: e, address: address}
		all = append(all, d)
		booting.Go(func() error { return d.boot(t.Context()) })
	}
	if err := booting.Wait(); err != nil {
		t.Fatal(err)
	}
	return all
}

func (d *director) boot(ctx context.Context) error {
	images, err := builtImages()
	if err != nil {
		return err
	}
	if err := machine.PowerOn(ctx, d.Machine); err != nil {
		return err
	}
	for _, tool := range d.tools {
		if err := d.LinkUnpacked(ctx, filepath.Join(root, "bin/tools", tool)); err != nil {
			return err
		}
	}
	examples, err := filepath.Abs(filepath.Join(root, "examples/container"))
	if err != nil {
		return err
	}
	for dir, at := range map[string]string{images: "/mnt", examples: "/srv"} {
		if err := d.Mount(ctx, dir, at); err != nil {
			return err
		}
	}
	_, err = d.try(ctx, "cp /srv/* .; modprobe ip_vs\n"+d.setup)
	return err
}

// try runs a script and returns its combined output.
func (d *director) try(ctx context.Context, script string) (string, error) {
	output, err := d.Output(ctx, "sh", "-ec", "exec 2>&1; cd /root\n"+script)
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, output)
	}
	return output, err
}

func (d *director) shell(t *testing.T, script string) string {
	t.Helper()
	output, err := d.try(t.Context(), script)
	if err != nil {
		t.Fatal(err)
	}
	return output
}

func (d *director) logOnFailure(t *testing.T) {
	t.Helper()
	if t.Failed() {
		output, _ := d.try(t.Context(), d.logs) // the output includes any error
		t.Logf("%s:\n%s", d.Name(), output)
	}
}

// newClient returns an API client on a host, with the credentials that init created on this director.
func (d *director) newClient(t *testing.T, on *lab.Host) *http.Client {
	t.Helper()
	pair := []byte(d.shell(t, "cat /etc/lvs-agent/client*.pem"))
	certificate, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(d.shell(t, "cat /etc/lvs-agent/ca.pem")))
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DialContext: on.DialContext, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}},
	}}
}

// start creates the container and waits for its API.
func (d *director) start(t *testing.T) {
	t.Helper()
	d.shell(t, d.up)
	d.awaitAPI(t)
}

func (d *director) awaitAPI(t *testing.T) {
	t.Helper()
	await(t, d.Name()+" responds", func() bool {
		_, err := d.call(t.Context(), http.MethodGet, "status", "")
		return err == nil
	})
}

func (d *director) call(ctx context.Context, method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+d.address+":8443/v1/"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := d.api.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s %s: %s: %s", d.Name(), method, path, response.Status, text)
	}
	return string(text), err
}

func (d *director) put(t *testing.T, path, body string) {
	t.Helper()
	if _, err := d.call(t.Context(), http.MethodPut, path, body); err != nil {
		t.Fatal(err)
	}
}

func (d *director) status(t *testing.T) (s spec.Status) {
	t.Helper()
	text, err := d.call(t.Context(), http.MethodGet, "status", "")
	if err == nil {
		err = spec.DecodeAnswer(strings.NewReader(text), &s)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// await polls slowly, because a condition may start processes in a VM.
func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(300 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("missing %q in:\n%s", want, got)
	}
}
