package demo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const writesMetric = "lvs_ipvs_writes_total"

// startClient starts the client, which sends requests until the end, and waits until both servers have responded.
func (d *demo) startClient(ctx context.Context) (string, error) {
	// Errors show up as missing responses.
	d.tasks.Go(func() { _ = d.RunClient(ctx) })

	var servers []string
	err := lab.Await(ctx, func() error {
		if servers = slices.Sorted(maps.Keys(d.Probe.Answers())); len(servers) < 2 {
			return fmt.Errorf("%d of 2 servers respond; failed requests: %s", len(servers), d.Probe.Causes())
		}
		return nil
	})
	return strings.Join(servers, " and ") + " respond", err
}

func (d *demo) awaitResponses(ctx context.Context, n int) error {
	ctx, cancel := context.WithTimeout(ctx, lab.Patience)
	defer cancel()
	return d.Probe.WaitForAnswers(ctx, n)
}

func (d *demo) tables(ctx context.Context) (string, error) {
	table, err := d.settle(ctx)
	return "the same; d1 holds " + VIP.Addr().String() + "\n" + table, err
}

// settle waits until both directors have the same table with healthy servers, and only d1 has the VIP. It returns the table.
func (d *demo) settle(ctx context.Context) (table string, err error) {
	err = lab.Await(ctx, func() (err error) {
		if err := errors.Join(wantHealthyServers(ctx, d.D1), wantHealthyServers(ctx, d.D2)); err != nil {
			return err
		}
		if table, err = d.D1.Table(ctx); err != nil {
			return err
		}
		return errors.Join(d.wantBackupTable(ctx, table), wantVIP("d1", d.D1, true), wantVIP("d2", d.D2, false))
	})
	return table, err
}

func wantHealthyServers(ctx context.Context, node Director) error {
	_, status, err := node.Call(ctx, "GET", "/v1/status", "")
	if healthy := strings.Count(status, `"healthy":true`); err == nil && healthy != 2 {
		return fmt.Errorf("%d of 2 servers pass their health check", healthy)
	}
	return err
}

func (d *demo) wantBackupTable(ctx context.Context, want string) error {
	got, err := d.D2.Table(ctx)
	if err == nil && got != want {
		return fmt.Errorf("d2 has the wrong IPVS table:\n%s\ninstead of\n%s", got, want)
	}
	return err
}

func wantVIP(name string, node Director, want bool) error {
	switch holds, err := node.Holds(VIP.Addr()); {
	case err != nil, holds == want:
		return err
	case want:
		return fmt.Errorf("%s does not hold the VIP; its log:\n%s", name, node.Log())
	default:
		return fmt.Errorf("%s holds the VIP as a backup; its log:\n%s", name, node.Log())
	}
}

func (d *demo) wantBackupSpecs(ctx context.Context, want string) error {
	got, err := specs(ctx, d.D2)
	if err == nil && got != want {
		return fmt.Errorf("the stored objects of d2 changed:\n%s\ninstead of\n%s", got, want)
	}
	return err
}

// specs lists the objects that a director was sent, with their ETags. The status of the objects is omitted.
func specs(ctx context.Context, node Director) (string, error) {
	_, response, err := node.Call(ctx, "GET", "/v1/snapshot", "")
	if err != nil {
		return "", err
	}
	var snapshot spec.Snapshot
	if err := spec.DecodeAnswer(strings.NewReader(response), &snapshot); err != nil {
		return "", err
	}
	var lines []string
	for name, v := range snapshot.VRRPInstances {
		lines = append(lines, "vrrp-instances/"+name+" "+v.ETag)
	}
	for name, v := range snapshot.VirtualServers {
		lines = append(lines, "virtual-servers/"+name+" "+v.ETag)
		for server, r := range v.RealServers {
			lines = append(lines, "virtual-servers/"+name+"/"+server+" "+r.ETag)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n"), nil
}

// writes returns how often each director has written to its kernel's IPVS table.
func (d *demo) writes(ctx context.Context) (string, error) {
	first, err1 := writesOf(ctx, d.D1)
	second, err2 := writesOf(ctx, d.D2)
	return first + ", " + second, errors.Join(err1, err2)
}

func writesOf(ctx context.Context, node Director) (string, error) {
	_, metrics, err := node.Call(ctx, "GET", "/metrics", "")
	_, rest, found := strings.Cut(metrics, "\n"+writesMetric+" ")
	if err == nil && !found {
		return "", errors.New("the agent has no metric " + writesMetric)
	}
	return line(rest, ""), err
}
