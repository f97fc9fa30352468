package monitoringtest

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// managedPair is a pair that Terraform has configured, and whose directors read each other.
type managedPair struct {
	*pair
	tf *director.Terraform
}

// With -v it prints a table of what each observer reported.
func TestEveryObserverReportsWhatClientsGet(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	p := newManagedPair(t)
	table := "| situation | client | /servedz | status and page | doctor | plan | alerts |\n|---|---|---|---|---|---|---|\n"
	for _, s := range situations() {
		t.Run(s.name, func(t *testing.T) {
			skipRepeat(t, s.name)
			undo, needsApply := s.make(t, p), true
			defer func() {
				if undo != nil {
					undo()
				}
				if needsApply {
					p.apply(t)
				}
				p.settle(t)
				p.awaitVerdict(t, spec.AllIsWell)
				lab.Poll(t, time.Second, "the alerts are over", func() bool { return len(p.clusterAlerts(t)) == 0 })
			}()
			var row string
			row, needsApply = p.observe(t, s)
			table += row
		})
	}
	t.Log("\n" + table)
}

func newManagedPair(t *testing.T) *managedPair {
	t.Helper()
	config := fixture.Config{Readers: true, Options: "resync_interval = \"1s\"\ndrift_policy = \"report\"\n"}
	p := &managedPair{pair: &pair{Pair: fixture.MustPair(t, config, service.Addr())}}
	for _, d := range p.Directors {
		d.MustStart(t)
	}
	terraform, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err == nil {
		p.tf, err = director.DevelopTerraform(p.Client, terraform, lab.Program("terraform-provider-lvs"), "testdata/pair", p.SharedDir, p.TerraformVariables())
	}
	if err != nil {
		t.Fatal(err)
	}
	p.tf.Setenv("LVS_TOKEN", p.Agent.Token)
	p.apply(t)
	p.watch(t)
	p.settle(t)
	return p
}

func (p *managedPair) apply(t *testing.T) {
	t.Helper()
	if output, err := p.tf.Run(context.WithoutCancel(t.Context()), "apply", "-auto-approve"); err != nil {
		t.Fatalf("apply: %v\n%s", err, output)
	}
}

// command runs lvs-agent on a director.
func (p *managedPair) command(t *testing.T, d *director.Director, arguments ...string) (text string, ok bool) {
	output, err := d.Command(context.WithoutCancel(t.Context()), arguments...)
	return output, err == nil
}

// awaitVerdict returns the first line of status --cluster once it has the text.
func (p *managedPair) awaitVerdict(t *testing.T, want string) (line string) {
	t.Helper()
	for deadline := time.Now().Add(lab.Patience); ; time.Sleep(time.Second) {
		output, well := p.command(t, p.D1, "status", "--cluster", "--check")
		if line, _, _ = strings.Cut(output, "\n"); strings.Contains(line, want) && well == (want == spec.AllIsWell) {
			return line
		}
		if time.Now().After(deadline) {
			t.Fatalf("status never says %q:\n%s", want, output)
		}
	}
}

// clusterAlerts returns the alerts that fire, without those that a busy test host or the sequence of situations causes.
func (p *managedPair) clusterAlerts(t *testing.T) []string {
	return slices.DeleteFunc(p.firing(t), func(name string) bool { return name == "LVSAdvertsAreLate" || name == "LVSRoleFlaps" })
}

var (
	verdictPart = regexp.MustCompile(`"verdict":\{"text":"([^"]*)"`)
	planSummary = regexp.MustCompile(`(?m)^(Warning: [A-Z]\w+ [A-Z].*|Plan: .*|No changes)`)
	findingCode = regexp.MustCompile(`"code":"(\w+)"`)
)

// pageDelay is how far the page may lag behind status. It polls the directors, less often if they are slow.
const pageDelay = 15 * time.Second

// awaitPage opens d1's page, and waits until its first line has the text.
func (p *managedPair) awaitPage(t *testing.T, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), pageDelay)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, get, p.D1.Endpoint+"/page/live", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+p.Agent.Token)
	response, err := p.scraper(t).Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	var shown []string
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if found := verdictPart.FindStringSubmatch(lines.Text()); found != nil {
			if strings.Contains(found[1], want) {
				return
			}
			shown = append(shown, found[1])
		}
	}
	t.Errorf("the page shows %q, want %q", shown, want)
}

// observe checks every observer against the client. It returns a row of the table, and whether the plan has changes.
func (p *managedPair) observe(t *testing.T, s situation) (row string, changes bool) {
	verdict, well := p.awaitVerdict(t, s.verdict), s.verdict == spec.AllIsWell
	var doctor, plan string
	var doctorIsContent bool
	var planErr error
	var slow sync.WaitGroup
	slow.Go(func() { doctor, doctorIsContent = p.command(t, p.D1, "doctor", "--json") })
	slow.Go(func() { changes, plan, planErr = p.tf.HasChanges(t.Context()) })
	defer slow.Wait()

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	_, clientErr := traffic.Ask(ctx, p.Client, service, 2)
	// Two active directors keep claiming the VIP, which resets a connection that is open at that moment.
	for s.name == splitBrain && clientErr != nil && ctx.Err() == nil {
		_, clientErr = traffic.Ask(ctx, p.Client, service, 2)
	}
	if served := clientErr == nil; served != s.served {
		t.Errorf("the client is served: %t (%v)", served, clientErr)
	}
	slow.Wait()
	// A probe waits only 0.5 s for the partner, which a busy guest can miss, and then returns the last survey. This request
	// waits longer, so that the last survey does not date from before the situation, or from while doctor had the CPU.
	p.D1.MustCall(t, get, "/v1/serving", "")
	code, probe, err := p.D1.CallAs(t.Context(), "", get, "/servedz", "")
	if err != nil || (code == http.StatusOK) != s.served {
		t.Errorf("/servedz: %d %q, %v", code, probe, err)
	}
	p.awaitPage(t, s.verdict)
	if doctorIsContent != well {
		t.Errorf("doctor: %s", doctor)
	}
	if planErr != nil || !strings.Contains(strings.Join(strings.Fields(plan), " "), s.plan) {
		t.Errorf("the plan lacks %q: %v\n%s", s.plan, planErr, plan)
	}
	if s.alert != "" {
		lab.Poll(t, time.Second, s.alert+" fires", func() bool { return slices.Contains(p.firing(t), s.alert) })
	} else {
		lab.Poll(t, time.Second, "no alert fires or is pending", func() bool {
			return len(p.query(t, `ALERTS{alertname!~"LVSAdvertsAreLate|LVSRoleFlaps"}`)) == 0
		})
	}
	var codes []string
	for _, match := range findingCode.FindAllStringSubmatch(doctor, -1) {
		codes = append(codes, match[1])
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s | %s |\n", s.name, map[bool]string{true: "served", false: "fails"}[clientErr == nil],
		strings.TrimSpace(probe), verdict, cmp.Or(strings.Join(slices.Compact(codes), ", "), "nothing is wrong"),
		strings.Join(planSummary.FindAllString(plan, -1), "; "), cmp.Or(strings.Join(p.clusterAlerts(t), ", "), "none")), changes || planErr != nil
}
