package peers

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// CAKeyFile is the name of the CA's key file, in the certificates' directory.
const CAKeyFile = "ca-key.pem"

// Known returns the other directors: those in agent.hcl, or else those that Terraform has named.
func Known(c *config.Config, configured spec.Partners) spec.Partners {
	if c.Partners.Endpoints != nil {
		return c.Partners.Endpoints
	}
	return configured
}

// Access returns how to reach and verify another director, without a credential.
func Access(c *config.Config, name, endpoint string) (access client.Config, err error) {
	// Terraform may reach a director through a tunnel, whose endpoint means nothing here. If this director listens only
	// locally too, all directors share one host, and the endpoint is right.
	namedByTerraform := c.Partners.Endpoints == nil
	if namedByTerraform && isLocalEndpoint(endpoint) && !isLocalEndpoint(c.Listen) {
		return access, fmt.Errorf("its endpoint %s is local to Terraform's host: set its partner_endpoint in the provider block, or "+
			`partners { endpoints = { %s = "https://…" } } in agent.hcl`, endpoint, name)
	}

	access = client.Config{Name: name, Endpoint: endpoint, Timeout: requestTimeout, UseProxy: c.Partners.UseProxy}
	if !IsRemote(endpoint) {
		return access, nil
	}

	_, caFile := c.PartnerFiles()
	if caFile == "" {
		access.SystemCAs = truststore.Pool()
		return access, nil
	}

	access.CACert, err = os.ReadFile(caFile)
	if err != nil {
		return access, readerError{fmt.Errorf("cannot read the CA of the other directors: %w", err)}
	}
	return access, nil
}

// IsRemote reports whether an endpoint uses TLS, and so needs a credential.
func IsRemote(endpoint string) bool { return strings.HasPrefix(endpoint, "https://") }

// ReadAccess is Access with a credential that can only read.
func ReadAccess(c *config.Config, name, endpoint string) (client.Config, error) {
	access, err := Access(c, name, endpoint)
	if err == nil && IsRemote(endpoint) {
		certificate, _ := c.PartnerFiles()
		access.ClientCert, err = readCertificate(certificate)
		access.ClientKey = access.ClientCert
	}
	return access, err
}

// NewReadClient returns a client that can only read from another director.
func NewReadClient(c *config.Config, name, endpoint string) (*client.Client, error) {
	access, err := ReadAccess(c, name, endpoint)
	if err != nil {
		return nil, err
	}
	return client.New(access)
}

// readCertificate returns the client certificate and key for requests to other directors. The error explains how to create
// one.
func readCertificate(file string) ([]byte, error) {
	if file == "" {
		return nil, readerError{errors.New("has no client certificate to query it with: set partners.cert_file in agent.hcl")}
	}

	data, err := os.ReadFile(file)
	if err == nil {
		return data, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, readerError{fmt.Errorf("cannot read its client certificate: %w", err)}
	}

	remedy := "run lvs-agent renew on this director"
	if _, err := os.Lstat(filepath.Join(filepath.Dir(file), CAKeyFile)); err != nil {
		remedy = "run lvs-agent admit on the director that has the CA's key, and lvs-agent renew --join CODE on this one"
	}
	return nil, readerError{fmt.Errorf("has no client certificate to query it with (%s): %s", file, remedy)}
}

// isLocalEndpoint reports whether an endpoint, or the address of a listener, is reachable only from the same host.
func isLocalEndpoint(endpoint string) bool {
	_, address, found := strings.Cut(endpoint, "://")
	if !found {
		address = endpoint
	}
	return strings.HasPrefix(endpoint, "unix://") || config.IsLoopback(address)
}
