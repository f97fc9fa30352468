package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// readToken returns the token that init has left in a directory, or "".
func readToken(dir string) string {
	text, _ := textfile.Read(filepath.Join(dir, "token"), 1<<10) // the caller reports a missing credential
	return strings.TrimSpace(string(text))
}

// writeCredential returns what the operator changes other directors with. The service can read none of these files.
func writeCredential(dir string) (c client.Config, err error) {
	c.Token = os.Getenv("LVS_TOKEN")
	if c.Token != "" {
		c.TokenSource = "LVS_TOKEN"
		return c, nil
	}

	named := os.Getenv("LVS_CLIENT_CERT_FILE")
	certificate, certErr := os.ReadFile(cmp.Or(named, filepath.Join(dir, "client.pem")))
	key, keyErr := os.ReadFile(cmp.Or(os.Getenv("LVS_CLIENT_KEY_FILE"), filepath.Join(dir, "client-key.pem")))
	switch err := errors.Join(certErr, keyErr); {
	case err == nil:
		return client.Config{ClientCert: certificate, ClientKey: key}, nil
	case named != "":
		return c, fmt.Errorf("read LVS_CLIENT_CERT_FILE and LVS_CLIENT_KEY_FILE: %w", err)
	}

	c.Token, c.TokenSource = readToken(dir), filepath.Join(dir, "token")
	if c.Token == "" {
		return c, errors.New("the other directors require a credential: set LVS_TOKEN")
	}
	return c, nil
}

// openWriter connects to another director of the cluster with the operator's credential.
func (c *connection) openWriter(local *config.Config, name, endpoint string) (*client.Client, error) {
	if local == nil {
		other := *c
		other.endpoint = endpoint
		return other.open()
	}

	local.Partners.CAFile = cmp.Or(c.caCertFile, local.Partners.CAFile)
	access, err := peers.Access(local, name, endpoint)
	if err != nil {
		return nil, fmt.Errorf("director %s: %w", name, err)
	}
	access.Timeout = c.timeout
	access.Token = c.token

	if peers.IsRemote(endpoint) {
		credential, err := writeCredential(filepath.Dir(c.file))
		if err != nil {
			return nil, err
		}
		access.Token, access.TokenSource = credential.Token, credential.TokenSource
		access.ClientCert, access.ClientKey = credential.ClientCert, credential.ClientKey
	}

	return client.New(access)
}
