package servicetest

import (
	"context"
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The test applies examples/new-hosts with the additions in testdata/new-hosts.
func TestOneApplyCreatesAServingPairAndAnotherReplacesAHost(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	network := lab.Start(t)
	cloud := newCloud(t, network)
	defer cloud.logFailure(t)
	client := network.Host(t, "client", "192.0.2.1/24")
	startEchoServers(t, network)

	cloud.terraform(t, "init")
	began := time.Now()
	cloud.terraform(t, "apply", "-auto-approve")
	p := &proxyPair{pair: &pair{d1: cloud.vm("d1"), d2: cloud.vm("d2")}, proxy: "haproxy"}
	p.running = []*machine.Machine{p.d1, p.d2}
	p.client = traffic.NewProbe(client, netip.AddrPortFrom(virtualAddress, 80), 100*time.Millisecond)
	lab.Background(t, p.client.Run)
	p.waitForResponsesFrom(t, "d1")
	t.Logf("from nothing to a served client: %s", time.Since(began).Round(time.Second))
	for _, m := range p.running {
		shell(t, m, "cloud-init status --wait; [ ! -e /etc/lvs-agent/ca-key.pem ]; [ ! -e /etc/lvs-agent/token ]")
	}
	p.waitUntilWell(t)
	must(t, cloud.tf.CheckPlan(t.Context()))

	wantNoLoss := openEchoTraffic(t, client)
	p.client.Reset()
	began = time.Now()
	cloud.terraform(t, "apply", "-auto-approve", `-replace=terraform_data.vm["d1"]`)
	t.Logf("replacing the active host: %s", time.Since(began).Round(time.Second))
	p.d1, p.running[0] = cloud.vm("d1"), cloud.vm("d1")
	p.waitForHolder(t, "d1")
	p.waitUntilWell(t)
	wantNoLoss()
	t.Logf("HAProxy's client: responses %v, %d failures, longest gap %s", p.client.Answers(), p.client.Failures(), p.client.Gap())
	if p.client.Answers()["d2"] == 0 || p.client.Gap() > maxGap {
		t.Error("d2 did not serve without interruption")
	}
	must(t, cloud.tf.CheckPlan(t.Context()))

	cloud.renew(t, p.d2)
	shell(t, p.d1, "netplan apply")
	p.waitForResponsesFrom(t, "d1")
	p.waitUntilWell(t)

	shell(t, p.d2, "systemctl stop haproxy")
	p.eventually(t, "d2 reports its proxy", func() bool { return strings.Contains(shell(t, p.d2, "lvs-agent status"), "not redundant") })
	if output, err := cloud.tf.Run(t.Context(), "plan", `-replace=terraform_data.vm["d1"]`); err == nil || !strings.Contains(output, "Repair or replace d2 first") {
		t.Errorf("the plan may replace the only working proxy: %v\n%s", err, output)
	}
	cloud.terraform(t, "plan", `-replace=terraform_data.vm["d2"]`)
}

// cloud is a VM platform with an HTTP API, which also hosts the agent's package.
type cloud struct {
	tf  *director.Terraform
	mu  sync.Mutex
	vms map[string]*machine.Machine
}

func newCloud(t *testing.T, network *lab.Network) *cloud {
	t.Helper()
	c := &cloud{vms: map[string]*machine.Machine{}}
	deb, err := os.ReadFile(packageWith(t, "1.0.0", "", ""))
	must(t, err)
	api := http.NewServeMux()
	api.HandleFunc("GET /lvs-agent.deb", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(deb) })
	api.HandleFunc("POST /{action}/{name}/{address...}", func(w http.ResponseWriter, r *http.Request) {
		if err := c.handle(network, r); err != nil {
			t.Error(err)
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	admin := network.Host(t, "admin", "192.0.2.2/24")
	listener, err := admin.Listen(t.Context(), "tcp", "192.0.2.2:80")
	must(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: api, ReadHeaderTimeout: time.Minute}}
	server.Start()
	t.Cleanup(server.Close)

	c.tf, err = director.InstallTerraform(admin, terraformBinary(t), lab.Program("terraform-provider-lvs"), "../../../../examples/new-hosts", t.TempDir(),
		map[string]string{"vm_script": "sh vm.sh", "package_url": server.URL + "/lvs-agent.deb", "package_sha256": fmt.Sprintf("%x", sha256.Sum256(deb))})
	must(t, err)
	must(t, c.tf.AddTLSProvider("../../../.."), os.CopyFS(c.tf.Dir(), os.DirFS("testdata/new-hosts")))
	copyFile(t, "testdata/echo.tf", filepath.Join(c.tf.Dir(), "echo.tf"))
	copyFile(t, "testdata/sync.tf", filepath.Join(c.tf.Dir(), "sync.tf"))
	return c
}

// handle creates or destroys a VM. Like a real platform, it does not wait for cloud-init.
func (c *cloud) handle(network *lab.Network, r *http.Request) error {
	name := r.PathValue("name")
	if r.PathValue("action") == "destroy" {
		return c.vm(name).Destroy(r.Context())
	}
	userData, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	m, err := machine.AddCloud(network, name, netip.MustParsePrefix(r.PathValue("address")+"/24"), userData)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.vms[name] = m
	c.mu.Unlock()
	return m.PowerOn(r.Context())
}

func (c *cloud) vm(name string) *machine.Machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.vms[name]
}

func (c *cloud) terraform(t *testing.T, arguments ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 7*time.Minute)
	defer cancel()
	output, err := c.tf.Run(ctx, arguments...)
	if err != nil {
		t.Fatalf("terraform %s: %v\n%s", arguments, err, output)
	}
	return output
}

// renew gives a running director a new certificate, as the guide describes.
func (c *cloud) renew(t *testing.T, m *machine.Machine) {
	t.Helper()
	output := c.terraform(t, "apply", "-auto-approve", fmt.Sprintf(`-replace=module.directors.tls_locally_signed_cert.this["%s/server"]`, m.Name()))
	if !strings.Contains(output, "1 added, 0 changed, 1 destroyed") {
		t.Fatalf("the renewal changed more than the certificate:\n%s", output)
	}
	var outputs map[string]struct {
		Value map[string]string `json:"value"`
	}
	must(t, json.Unmarshal([]byte(c.terraform(t, "output", "-json")), &outputs))
	must(t, m.WriteFile(t.Context(), "/root/bundle", strings.NewReader(outputs["bundles"].Value[m.Name()]), 0o600))
	shell(t, m, "cp /etc/lvs-agent/server.pem /root; cat /root/bundle | lvs-agent init --bundle /dev/stdin; ! cmp /etc/lvs-agent/server.pem /root/server.pem")
}

func (c *cloud) logFailure(t *testing.T) {
	t.Helper()
	for _, name := range []string{"d1", "d2"} {
		if m := c.vm(name); m != nil && t.Failed() {
			text, err := m.Output(t.Context(), "sh", "-c", "tail -60 /var/log/cloud-init-output.log; journalctl --no-pager --unit=lvs-agent")
			t.Logf("%s: %v\n%s", name, err, text)
		}
	}
}
