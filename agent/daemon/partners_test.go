package daemon

import (
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// installed returns an agent with the files that lvs-agent init makes, and a client with its token. join is "" for the first
// director.
func installed(t *testing.T, name, join string) (a *Agent, dir string, terraform *client.Client) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), name)
	address := netip.AddrPortFrom(lab.Loopback(t), 8443)
	if err := (install.Director{Dir: dir, Name: name, Address: address, Join: join}).Make(t.Context()); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(filepath.Join(dir, install.ConfigFile))
	if err != nil {
		t.Fatal(err)
	}
	c.Dataplane = config.DataplaneMemory
	kept, err := store.Open(filepath.Join(dir, stateFile))
	if err != nil {
		t.Fatal(err)
	}
	a = assembled(t, c, kept, func(*host.Host) {})
	begin(t, a)
	if join == "" {
		join = dir
	}
	return a, dir, clientOf(t, "https://"+a.Address().String(), dir, filepath.Join(join, "client.pem"), filepath.Join(join, "client-key.pem"))
}

func clientOf(t *testing.T, endpoint, dir, certificate, key string) *client.Client {
	t.Helper()
	read := func(path string) []byte {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	c, err := client.New(client.Config{Endpoint: endpoint, CACert: read(filepath.Join(dir, "ca.pem")), ClientCert: read(certificate), ClientKey: read(key)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDirectorsQueryEachOtherReadOnly(t *testing.T) {
	t.Parallel()
	own, first, d1 := installed(t, "d1", "")
	other, second, _ := installed(t, "d2", first)
	endpoint := "https://" + other.Address().String()
	seen := func() spec.ClusterDirector {
		t.Helper()
		all, err := d1.Cluster(t.Context())
		if err != nil || len(all.Directors) != 2 || all.Directors[0].Name != "d1" || all.Directors[0].Status == nil {
			t.Fatalf("%+v, %v", all, err)
		}
		return all.Directors[1]
	}
	if alone, err := d1.Cluster(t.Context()); err != nil || len(alone.Directors) != 1 {
		t.Fatalf("before it was told: %+v, %v", alone, err)
	}
	if err := d1.SetPartners(t.Context(), spec.Partners{"backup": endpoint}); err != nil {
		t.Fatal(err)
	}
	if s, err := d1.Snapshot(t.Context()); err != nil || s.Partners["backup"] != endpoint {
		t.Errorf("the snapshot has partners %v, %v", s.Partners, err)
	}
	if got := seen(); got.Name != "d2" || got.Status == nil || got.Endpoint != endpoint {
		t.Errorf("d2 is shown as %+v", got)
	}

	reader := filepath.Join(first, "reader.pem")
	asReader := clientOf(t, endpoint, second, reader, reader)
	if err := asReader.SetPartners(t.Context(), spec.Partners{}); !client.IsStatus(err, http.StatusForbidden) {
		t.Errorf("a director changes another one: %v", err)
	}
	if _, err := asReader.Backup(t.Context()); !client.IsStatus(err, http.StatusForbidden) {
		t.Errorf("a director reads secrets of another one: %v", err)
	}

	script := spec.DefaultCheckScript()
	script.Process, script.Arguments, script.Timeout = "redis-server", []string{"--requirepass", "s3cret"}, script.Interval
	if _, err := d1.CheckScripts().Put(t.Context(), "redis", script, client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	s, err := clientOf(t, "https://"+own.Address().String(), first, reader, reader).Snapshot(t.Context())
	if err != nil || !spec.Equal(s.CheckScripts["redis"].Spec, script) {
		t.Errorf("a director cannot compare sensitive fields: %+v, %v", s, err)
	}

	if err := os.Remove(reader); err != nil {
		t.Fatal(err)
	}
	if got, want := seen().Error, "run lvs-agent renew on this director"; !strings.Contains(got, want) {
		t.Errorf("without a certificate it says %q, want %q", got, want)
	}
	if _, err := install.AddMissing(first, first); err != nil {
		t.Fatal(err)
	}
	if got := seen(); got.Status == nil {
		t.Errorf("with a new certificate: %s", got.Error)
	}
}

func TestConfiguredPartnersTakePrecedence(t *testing.T) {
	t.Parallel()
	c := memoryConfig(t)
	c.Partners.Endpoints = map[string]string{"d2": "https://192.0.2.12:8443"}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() })
	if err := a.sys.Partners.Tell(spec.Partners{"d3": "https://192.0.2.13:8443"}); err != nil {
		t.Fatal(err)
	}
	if known := a.sys.Partners.Known(); len(known) != 1 || known["d2"] == "" {
		t.Errorf("it knows %v", known)
	}
}

// Terraform may reach a director through a tunnel. For another director that address refers to its own host.
func TestLoopbackEndpointOfAPartnerIsNotUsed(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() })
	if _, err := a.sys.Partners.Open("d2", "http://127.0.0.1:18443"); err != nil {
		t.Errorf("two agents on one machine: %v", err)
	}
	public := a.sys.Config
	public.Listen = "192.0.2.11:8443"
	a.sys.Reloaded.Store(&public)
	for _, endpoint := range []string{"http://127.0.0.1:18443", "unix:///run/tunnel.sock", "https://localhost:18443"} {
		if _, err := a.sys.Partners.Open("d2", endpoint); err == nil || !strings.Contains(err.Error(), "set its partner_endpoint") {
			t.Errorf("%s: %v", endpoint, err)
		}
	}
}
