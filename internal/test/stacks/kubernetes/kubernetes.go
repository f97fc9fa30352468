// Package kubernetes has the stacks of the module kubernetes-api. Each of three directors runs etcd and a kube-apiserver
// that rejects anonymous requests.
package kubernetes

import (
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const module = `module "kubernetes" {
  source = "../modules/kubernetes-api"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100, d3 = 50 }
  recommended       = true
%s}
`

const certificateInputs = `
  tls            = { client_cert_pem = file("../../pki/%[1]s.pem") }
  client_key_pem = file("../../pki/%[1]s-key.pem")
`

func moduleWith(user string) string { return fmt.Sprintf(module, fmt.Sprintf(certificateInputs, user)) }

// The scripts of keepalived have the same credentials as the module.
const (
	isReady  = "curl -fsk -m 5 --cert /etc/kubernetes/check.pem --key /etc/kubernetes/check-key.pem https://127.0.0.1:6443/readyz"
	responds = "curl -sk -m 5 https://127.0.0.1:6443/readyz"
)

// WithCertificate returns a control plane whose check logs in, and so sees whether an API server is ready.
func WithCertificate() stacks.Stack {
	stack := controlPlane("kubernetes", moduleWith(checkUser), isReady)
	stack.Faults = append(stack.Faults, etcdLoss(), expiredCertificate())
	return stack
}

// WithoutCertificate returns a control plane whose check only gets status 401. It cannot notice the loss of etcd.
func WithoutCertificate() stacks.Stack {
	return controlPlane("kubernetes-no-login", fmt.Sprintf(module, ""), responds)
}

func controlPlane(name, configuration, peerCheck string) stacks.Stack {
	return stacks.Stack{
		Name:          name,
		Directors:     3,
		Start:         start,
		Configuration: configuration,
		Peer:          stacks.Keepalived{Check: peerCheck, Fall: 2}.Peer(),
		NewSession:    newSession,
		Stored:        stored,
		Faults: []stacks.Fault{
			stacks.PlannedMove("kubernetes"), stacks.Crash(unit), stacks.Freeze(unit), stacks.Overload(unit),
			stacks.PowerLoss(), stacks.Partition(15 * time.Second),
		},
	}
}

// etcdLoss leaves d1's API server running without its only etcd member. The other two members keep their quorum.
func etcdLoss() stacks.Fault {
	fault := stacks.Crash("etcd.service")
	fault.Name, fault.Mentions = "etcd lost", "kubernetes-readyz"
	return fault
}

// expiredCertificate gives the checks of all directors a certificate that has expired.
func expiredCertificate() stacks.Fault {
	inject := func(ctx context.Context, s *stacks.Site) error {
		if !s.UsesAgent {
			return s.OnDirectors(func(n *stacks.Node) error { return installKeyPair(ctx, s, n, expiredUser, checkUser) })
		}

		output, err := s.Apply(ctx, moduleWith(expiredUser))
		if err == nil && len(director.Warnings(output)) == 0 {
			return fmt.Errorf("an expired certificate gives no warning:\n%s", output)
		}
		return err
	}

	return stacks.Fault{
		Name: "expired certificate", Inject: inject, Watch: 4 * time.Second,
		Server: stacks.Stays, Mentions: "(?s)1 check script failing.*status 401.*CN=expired",
	}
}
