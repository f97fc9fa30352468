package procedures

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The certificate of d2 has no address, so a renewal must keep its identity.
const cloudInitModule = `
module "directors" {
  source         = "./cloud-init"
  directors      = { d1 = { address = "192.0.2.11" }, d2 = {} }
  package_url    = "file:///unused"
  package_sha256 = sha256("")
}

output "bundles" {
  value     = module.directors.bundles
  sensitive = true
}
`

// jqStandIn implements "jq -r .KEY", because the image lacks jq.
const jqStandIn = `#!/usr/bin/python3
import json, sys
print(json.load(sys.stdin)[sys.argv[2][1:]])
`

// exportCA writes the module's CA to the directory ca.
const exportCA = `mkdir ca; python3 -c '
import json
ca = {r["type"]: r["instances"][0]["attributes"] for r in json.load(open("terraform.tfstate"))["resources"] if r["name"] == "ca"}
open("ca/ca.pem", "w").write(ca["tls_self_signed_cert"]["cert_pem"])
open("ca/ca-key.pem", "w").write(ca["tls_private_key"]["private_key_pem"])'`

func TestCloudInitCertificates(t *testing.T) {
	testmark.Full(t, "TestCertificatesBeforeExpiry")
	t.Parallel()
	s := withCloudInitCredentials(t)
	s.startClient(t, "d1")
	s.run(t, admin, exportCA)
	ca := s.readCA(t, admin, "/root/ca")

	for _, left := range []time.Duration{week, -week} {
		end := time.Now().Add(left).Format(time.RFC3339)
		s.run(t, admin, `sed -Ei 's/("validity_end_time": ?)"[^"]*"/\1"`+end+`"/g' terraform.tfstate`)
		s.expireOnDirectors(t, ca, left, "server.pem", "reader.pem", "ca.pem")
		s.awaitStatus(t, "server.pem expire")

		s.follow(t, "platforms", "Renew certificates")
		s.wantSettled(t)
	}

	s.expireOnDirectors(t, ca, -week, "server.pem")
	s.awaitStatus(t, "server.pem expired")
	s.runWithStatus(t, admin, "terraform apply", 1, "terraform apply -target=module.NAME")
	s.run(t, admin, "for d in d1 d2; do scp -r ca $d:; ssh $d sudo lvs-agent renew --ca ca; done")
	s.wantSettled(t)

	s.follow(t, "platforms", "Replace the CA")
	s.wantSettled(t)
	s.runWithStatus(t, "d1", "openssl verify -CAfile ca/ca.pem "+agentDirectory+"server.pem", 2)
}

// withCloudInitCredentials returns the tutorial's setup with the module's bundles. Package servicetest covers the user data.
func withCloudInitCredentials(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	s.addCloudInitModule(t)
	s.write(t, "main.tf", readFile(t, "examples/getting-started/main.tf")+cloudInitModule)
	s.edit(t, `ca_cert_file.*\n.*token_file.*`, "ca_cert_pem = module.directors.ca_cert_pem\ntoken = module.directors.token")
	s.write(t, "terraform.tfvars", `interface = "eth0"`)
	s.write(t, "jq", jqStandIn)
	s.run(t, admin, "install jq /usr/bin; terraform init")

	s.follow(t, "platforms", "Renew certificates")
	s.setUpProxies(t, nginx)
	s.onBoth(t, "systemctl enable --now lvs-agent")
	s.run(t, admin, "terraform apply")
	must(t, s.AwaitAllIsWell(t.Context()))
	return s
}

// addCloudInitModule copies the module and the provider that it requires to the admin host.
func (s *site) addCloudInitModule(t *testing.T) {
	t.Helper()
	copyFiles := func(from, to string) {
		entries, err := os.ReadDir(from)
		must(t, err)
		for _, e := range entries {
			if !e.IsDir() {
				must(t, s.hosts[admin].CopyFile(t.Context(), filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
			}
		}
	}
	copyFiles(filepath.Join(repository, "examples/modules/cloud-init"), "/root/cloud-init")

	provider, err := director.TLSProvider(repository)
	must(t, err)
	_, build, _ := strings.Cut(provider, "hashicorp/tls")
	for _, registry := range []string{"registry.terraform.io", "registry.opentofu.org"} {
		copyFiles(provider, filepath.Join("/root/.terraform.d/plugins", registry, "hashicorp/tls", build))
	}
}
