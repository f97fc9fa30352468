package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// connection has the flags for reaching an agent. They are named like the provider's settings and environment
// variables.
type connection struct {
	endpoint, token, caCertFile string
	// file is the configuration of the local agent, which is used without an endpoint.
	file string
	// timeout bounds a request. 0 is the client's default.
	timeout time.Duration
	// explain is set once the endpoint is that of the local agent.
	explain func(error) error
}

const tokenHelp = "On a director, root needs no flags or token. To reach another director, set --endpoint and LVS_TOKEN."

func (c *connection) flags(cmd *cobra.Command) {
	cmd.Flags().StringVar(
		&c.endpoint,
		"endpoint",
		os.Getenv("LVS_ENDPOINT"),
		"agent URL: https://ADDRESS:PORT, http:// on loopback, or unix:///PATH (LVS_ENDPOINT); defaults to the local agent",
	)
	cmd.Flags().StringVar(&c.file, "config", defaultConfigFile, "path to the local agent's configuration file")
	cmd.Flags().StringVar(
		&c.caCertFile,
		"ca-cert-file",
		os.Getenv("LVS_CA_CERT_FILE"),
		"PEM file of the CA that signed the agent's certificate (LVS_CA_CERT_FILE)",
	)
	c.token = os.Getenv("LVS_TOKEN") // not a flag, because all local users can read the command line
}

func (c *connection) open() (_ *client.Client, err error) {
	if c.endpoint == "" {
		c.endpoint, c.explain, err = localEndpoint(c.file)
		if err != nil {
			return nil, err
		}
	}

	settings := client.Config{Name: c.endpoint, Endpoint: c.endpoint, Token: c.token, Timeout: c.timeout,
		UserAgent: "lvs-agent/" + version, UseProxy: true, Explain: c.explain}
	if c.token != "" {
		settings.TokenSource = "LVS_TOKEN"
	}
	if c.caCertFile != "" {
		pem, err := os.ReadFile(c.caCertFile)
		if err != nil {
			return nil, fmt.Errorf("read the CA certificate: %w", err)
		}
		settings.CACert = pem
	}
	return client.New(settings)
}

// run returns a command's RunE, which connects before it calls do.
func (c *connection) run(do func(*cobra.Command, []string, *client.Client) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		director, err := c.open()
		if err != nil {
			return err
		}
		return do(cmd, args, director)
	}
}

// localEndpoint returns the endpoint of the local agent: its socket for root, or else its configured address, if that needs
// no certificate. explain gives the cause if nothing responds there.
func localEndpoint(file string) (endpoint string, explain func(error) error, _ error) {
	c, err := config.Load(file)
	if err != nil && file == defaultConfigFile {
		usual := daemon.LocalEndpoint(config.Config{StateDir: config.DefaultStateDir})
		if _, missing := os.Stat(strings.TrimPrefix(usual, "unix://")); missing == nil {
			return usual, explainLocal, nil // the agent still runs with the last valid file
		}
	}

	const dev = "http://" + config.DefaultListen // the address of lvs-agent run --dev
	switch {
	case errors.Is(err, fs.ErrPermission):
		// The address is only a guess, so its silence says nothing about the agent.
		return dev, func(error) error { return explainLocal(err) }, nil
	case errors.Is(err, fs.ErrNotExist) && file == defaultConfigFile:
		return dev, func(silent error) error {
			return fmt.Errorf("this host has no %s: run the command on a director, or set --endpoint (%w)", file, silent)
		}, nil
	case err != nil:
		return "", nil, err
	}

	if c.Dataplane != config.DataplaneMemory {
		local := daemon.LocalEndpoint(c)
		if _, err = os.Stat(strings.TrimPrefix(local, "unix://")); err == nil {
			return local, explainLocal, nil
		}
		if c.TLS != nil {
			return "", nil, explainLocal(err)
		}
	}

	if _, unix := c.UnixSocket(); unix {
		return c.Listen, explainLocal, nil
	}
	return "http://" + c.Listen, explainLocal, nil
}
