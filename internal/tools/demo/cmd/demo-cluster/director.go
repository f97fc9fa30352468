package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// vm is an agent on its own VM.
type vm struct {
	*machine.Machine
	address          netip.Addr
	agent            director.Agent
	config, endpoint string
	client           *http.Client // connects from the router
}

// newDirector installs an agent on a VM that has not booted yet.
func newDirector(n *lab.Network, router *lab.Host, agent director.Agent, name string, address netip.Addr) (*vm, error) {
	m, err := machine.AddBare(n, name, netip.PrefixFrom(address, 24))
	if err != nil {
		return nil, err
	}
	d := &vm{Machine: m, address: address, agent: agent, client: agent.CA.Client(router)}
	d.config, d.endpoint, err = agent.WriteFiles(name, address)
	return d, err
}

// prepare gives the VM a route to the clients, and the agent storage that does not wait for the host's disk.
func (d *vm) prepare(ctx context.Context, router netip.Addr) error {
	_, err := d.Output(ctx, "ip", "route", "add", "default", "via", router.String())
	if err == nil {
		_, err = d.Output(ctx, "mount", "-t", "tmpfs", "tmpfs", filepath.Join(filepath.Dir(d.config), "state"))
	}
	return err
}

func (d *vm) logFile() string { return filepath.Join(filepath.Dir(d.config), "log") }

// start runs the agent and returns when it is ready.
func (d *vm) start(ctx context.Context) error {
	const background = `"$0" run --config "$1" >>"$2" 2>&1 &`
	if _, err := d.Output(ctx, "sh", "-c", background, d.agent.Binary, d.config, d.logFile()); err != nil {
		return err
	}
	for {
		status, err := d.get(ctx, "/readyz", nil)
		if err == nil && status == http.StatusOK {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the agent of %s is not ready: %w", d.Name(), errors.Join(context.Cause(ctx), err))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (d *vm) upgrade(ctx context.Context) error {
	_, err := d.Output(ctx, d.agent.Binary, "upgrade", "--config", d.config)
	return err
}

// stop sends SIGTERM to the agent, and kill sends SIGKILL.
func (d *vm) stop(ctx context.Context) error { return d.signal(ctx, "TERM") }
func (d *vm) kill(ctx context.Context) error { return d.signal(ctx, "KILL") }

func (d *vm) signal(ctx context.Context, signal string) error {
	_, err := d.Output(ctx, "killall", "--wait", "--signal", signal, "lvs-agent")
	return err
}

// isCutOff makes the switch drop every packet from and to the VM.
func (d *vm) isCutOff(context.Context) error  { return d.Cut("eth0") }
func (d *vm) comesBack(context.Context) error { return d.Restore("eth0") }

func (d *vm) status(ctx context.Context) (is spec.Status, err error) {
	_, err = d.get(ctx, "/v1/status", &is)
	return is, err
}

// get queries the agent, and decodes the response unless into is nil.
func (d *vm) get(ctx context.Context, path string, into any) (status int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, d.endpoint+path, http.NoBody)
	if err != nil {
		return 0, err
	}
	r.Header.Set("Authorization", "Bearer "+d.agent.Token)
	response, err := d.client.Do(r)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	if into != nil {
		err = json.NewDecoder(response.Body).Decode(into)
	}
	return response.StatusCode, err
}
