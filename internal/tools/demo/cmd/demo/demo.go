package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// The network that examples/ha-pair-dr describes.
var (
	vip     = netip.MustParsePrefix("192.0.2.100/24")
	service = netip.AddrPortFrom(vip.Addr(), 80)
)

const (
	advertisement    = time.Second
	backupPriority   = 100
	probeInterval    = 20 * time.Millisecond
	maxFailoverRatio = 1.3 // of the theoretical takeover time
	waitTimeout      = 30 * time.Second
	writesMetric     = "lvs_ipvs_writes_total"
)

// demo is a pair of directors with a client and real servers, and the files that they run from.
type demo struct {
	*progress
	dir, agent, provider, example, terraform string

	*fixture.Pair // nil until the first step
	tf            *director.Terraform
	probe         *traffic.Probe
	tasks         sync.WaitGroup
}

func (d *demo) run(ctx context.Context) (err error) {
	start := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer func() { err = errors.Join(err, d.close(cancel)) }()
	for _, step := range []struct {
		title string
		do    func(context.Context) (string, error)
	}{
		{"A client, two directors and two real servers on one switch", d.build},
		{"An lvs-agent on each director, with TLS and a token", d.startAgents},
		{"terraform init and apply of examples/ha-pair-dr", d.apply},
		{"The client sends requests to " + service.String(), d.startClient},
		{"ipvsadm -Ln on both directors", d.tables},
		{"terraform apply again", d.applyAgain},
		{"terraform apply with a typo in the health check: " + traffic.MissingPath, d.typo},
		{"kill -9 of the backup's agent, and a restart", d.restart},
		{"kill -9 of the active director's agent, and its link cut", d.failover},
		{"The director comes back", d.comeBack},
		{"Outside Terraform, d2's API sets weight 9 for 192.0.2.22:80; terraform plan", d.drift},
		{"terraform apply, and plan again", d.repair},
		{"terraform destroy", d.destroy},
	} {
		if err := d.runStep(ctx, step.title, step.do); err != nil {
			return err
		}
	}
	d.printf("\nAll steps passed in %s.\n", time.Since(start).Round(100*time.Millisecond))
	return nil
}

// close stops all tasks and removes the network, in whatever state the demo is.
func (d *demo) close(cancel context.CancelFunc) error {
	cancel()
	d.tasks.Wait()
	if d.Pair == nil {
		return nil
	}
	return d.Close()
}

func (d *demo) build(ctx context.Context) (_ string, err error) {
	if d.Pair, err = fixture.NewPair(ctx, fixture.Config{Binary: d.agent, Dir: d.dir}, vip.Addr()); err != nil {
		return "", err
	}
	d.tf, err = director.InstallTerraform(d.Client, d.terraform, d.provider, d.example, d.SharedDir, d.TerraformVariables())
	d.probe = traffic.NewProbe(d.Client, service, probeInterval)
	return "192.0.2.0/24; direct routing, so the real servers have the VIP on lo", err
}

func (d *demo) startAgents(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := errors.Join(d.D1.Start(ctx), d.D2.Start(ctx)); err != nil {
		return "", err
	}
	return d.D1.Endpoint + ", " + d.D2.Endpoint, nil
}

func (d *demo) apply(ctx context.Context) (string, error) {
	if output, err := d.tf.Run(ctx, "init"); err != nil {
		return "", fmt.Errorf("terraform init: %w\n%s", err, output)
	}
	output, err := d.tf.Run(ctx, "apply", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("terraform apply: %w\n%s", err, output)
	}
	return line(output, "Apply complete"), nil
}

// startClient starts the client, which sends requests until the end, and waits until both servers have responded.
func (d *demo) startClient(ctx context.Context) (string, error) {
	// Errors show up as missing responses. The probe stops when ctx is canceled.
	d.tasks.Go(func() { _ = d.probe.Run(ctx) })
	if err := d.waitUntil(ctx, "both servers answer", func() (bool, error) {
		return len(d.probe.Answers()) == 2, nil
	}); err != nil {
		return "", fmt.Errorf("%w; answers: %v", err, d.probe.Answers())
	}
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(d.probe.Answers())) {
		counts = append(counts, fmt.Sprintf("%s responded %d times", name, d.probe.Answers()[name]))
	}
	return strings.Join(counts, ", "), nil
}

func (d *demo) tables(ctx context.Context) (string, error) {
	first, err := d.table(ctx, d.D1)
	if err != nil {
		return "", err
	}
	second, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	if first != second {
		return "", fmt.Errorf("the tables differ:\n%s\n%s", first, second)
	}
	if err := d.checkActive(d.D1, d.D2); err != nil {
		return "", err
	}
	listing, err := d.D1.Host.Output(ctx, "ipvsadm", "-Ln")
	return "the same; d1 holds " + vip.Addr().String() + "\n" + listing, err
}

func (d *demo) applyAgain(ctx context.Context) (string, error) {
	before, err := d.writes(ctx)
	if err != nil {
		return "", err
	}
	output, err := d.tf.Run(ctx, "apply", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	if !strings.Contains(output, "No changes") {
		return "", fmt.Errorf("it changed something:\n%s", output)
	}
	after, err := d.writes(ctx)
	if err != nil {
		return "", err
	}
	if before != after {
		return "", fmt.Errorf("%s went from %s to %s", writesMetric, before, after)
	}
	return "no changes; " + writesMetric + " (d1, d2) stays at " + after, nil
}

func (d *demo) failover(ctx context.Context) (string, error) {
	want, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	d.probe.Reset()
	if err := errors.Join(d.D1.Kill(), d.D1.Host.Cut()); err != nil {
		return "", err
	}
	if err := d.waitUntil(ctx, "d2 holds the VIP", func() (bool, error) { return holds(d.D2) }); err != nil {
		return "", fmt.Errorf("%w\n%s", err, d.D2.Log())
	}
	responding, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := d.probe.WaitForAnswers(responding, 5); err != nil {
		return "", err
	}
	got, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	if got != want {
		return "", fmt.Errorf("d2's table was\n%s\nand is\n%s", want, got)
	}
	// RFC 9568 §6.1: Active_Down_Interval = 3 × Advertisement_Interval + Skew_Time.
	theory := 3*advertisement + advertisement*(256-backupPriority)/256
	gap := d.probe.Gap()
	result := fmt.Sprintf("d2 took over; largest gap %s, theoretical Active_Down_Interval %s",
		gap.Round(time.Millisecond), theory.Round(time.Millisecond))
	if gap > time.Duration(maxFailoverRatio*float64(theory)) {
		return "", fmt.Errorf("%s: more than %g times as long", result, maxFailoverRatio)
	}
	return result, nil
}

func (d *demo) restart(ctx context.Context) (string, error) {
	before, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	specs, err := d.specs(ctx, d.D2)
	if err != nil {
		return "", err
	}
	starting, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := errors.Join(d.D2.Kill(), d.D2.Start(starting)); err != nil {
		return "", err
	}
	if err := d.waitUntil(ctx, "d2 has checked both servers", func() (bool, error) {
		_, status, err := d.D2.Call(ctx, "GET", "/v1/status", "")
		return strings.Count(status, `"healthy":true`) == 2, err
	}); err != nil {
		return "", err
	}
	after, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	again, err := d.specs(ctx, d.D2)
	if err != nil {
		return "", err
	}
	writes, err := d.D2.Metric(ctx, writesMetric)
	if err != nil {
		return "", err
	}
	if before != after || writes != "0" || specs != again {
		return "", fmt.Errorf("the restart changed d2 (%s writes):\n%s\n%s\nits specs were\n%s\nand are\n%s", writes,
			before, after, specs, again)
	}
	return "table and specs as before, nothing written to the kernel", nil
}

// specs lists the objects that a director was sent, with their ETags. The status of the objects is omitted.
func (d *demo) specs(ctx context.Context, node *director.Director) (string, error) {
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

func (d *demo) comeBack(ctx context.Context) (string, error) {
	want, err := d.table(ctx, d.D2)
	if err != nil {
		return "", err
	}
	starting, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := errors.Join(d.D1.Start(starting), d.D1.Host.Restore()); err != nil {
		return "", err
	}
	if err := d.waitUntil(ctx, "d1 is active again", func() (bool, error) {
		return d.checkActive(d.D1, d.D2) == nil, nil
	}); err != nil {
		return "", fmt.Errorf("%w\n%s", err, d.D1.Log())
	}
	if err := d.waitUntil(ctx, "d1 has the same table as d2", func() (bool, error) {
		got, err := d.table(ctx, d.D1)
		return got == want, err
	}); err != nil {
		return "", err
	}
	return "d1 resumed from its disk, holds the VIP again, and has the same table as d2", nil
}

func (d *demo) drift(ctx context.Context) (string, error) {
	status, response, err := d.D2.Call(ctx, "PUT", "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":9}`)
	if err != nil || status != 200 {
		return "", fmt.Errorf("PUT answered %d %s: %w", status, response, err)
	}
	changes, plan, err := d.tf.HasChanges(ctx)
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, plan)
	}
	if !changes || !strings.Contains(plan, `"d2"`) || !strings.Contains(plan, "weight=9, want 1") {
		return "", fmt.Errorf("the plan does not name director and field:\n%s", plan)
	}
	return "the plan names the director and the field\n" + between(plan, "will be updated", "# (5 unchanged"), nil
}

func (d *demo) repair(ctx context.Context) (string, error) {
	if output, err := d.tf.Run(ctx, "apply", "-auto-approve"); err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	changes, plan, err := d.tf.HasChanges(ctx)
	if err != nil || changes {
		return "", fmt.Errorf("there are changes left: %w\n%s", err, plan)
	}
	return line(plan, "No changes"), nil
}

func (d *demo) destroy(ctx context.Context) (string, error) {
	output, err := d.tf.Run(ctx, "destroy", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	for _, node := range d.Directors {
		table, err := d.table(ctx, node)
		if err != nil {
			return "", err
		}
		held, err := holds(node)
		if err != nil {
			return "", err
		}
		if table != "" || held {
			return "", fmt.Errorf("%s has the VIP: %t, and in its table:\n%s", node.Host.Name(), held, table)
		}
	}
	if err := errors.Join(d.D1.Stop(), d.D2.Stop()); err != nil {
		return "", err
	}
	return line(output, "Destroy complete") + " Tables and addresses are empty.", nil
}

// table returns a director's table as ipvsadm commands.
func (d *demo) table(ctx context.Context, node *director.Director) (string, error) {
	return node.Host.Output(ctx, "ipvsadm", "-Sn")
}

// writes returns how often each director has written to its kernel's IPVS table.
func (d *demo) writes(ctx context.Context) (string, error) {
	first, err1 := d.D1.Metric(ctx, writesMetric)
	second, err2 := d.D2.Metric(ctx, writesMetric)
	return first + ", " + second, errors.Join(err1, err2)
}

// checkActive returns an error unless only the active director has the VIP.
func (d *demo) checkActive(active, backup *director.Director) error {
	activeHolds, err1 := holds(active)
	backupHolds, err2 := holds(backup)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if !activeHolds || backupHolds {
		return fmt.Errorf("%s holds %s: %t, %s: %t", active.Host.Name(), vip, activeHolds,
			backup.Host.Name(), backupHolds)
	}
	return nil
}

func holds(node *director.Director) (bool, error) {
	addresses, err := node.Host.Addresses()
	return slices.Contains(addresses, vip), err
}

// waitUntil polls until the condition holds.
func (d *demo) waitUntil(ctx context.Context, what string, condition func() (bool, error)) error {
	deadline := time.Now().Add(waitTimeout)
	for {
		ok, err := condition()
		if err != nil || ok {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("waited %s until %s", waitTimeout, what)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// line returns the first line of text that contains words.
func line(text, words string) string {
	for l := range strings.Lines(text) {
		if strings.Contains(l, words) {
			return strings.TrimSpace(l)
		}
	}
	return ""
}

// between returns the lines from the first that contains from up to the next that contains to, without that one.
func between(text, from, to string) string {
	var lines []string
	for l := range strings.Lines(text) {
		switch {
		case len(lines) == 0 && !strings.Contains(l, from):
			continue
		case strings.Contains(l, to):
			return strings.Join(lines, "")
		}
		lines = append(lines, l)
	}
	return strings.Join(lines, "")
}
