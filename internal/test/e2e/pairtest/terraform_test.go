package pairtest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// terraform installs Terraform on the client with the example ha-pair-dr, and runs init.
func (p *pair) terraform(t *testing.T) *director.Terraform {
	t.Helper()
	binary, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err != nil {
		t.Fatal(err)
	}
	tf, err := director.InstallTerraform(p.Client, binary, lab.Program("terraform-provider-lvs"), "../../../../examples/ha-pair-dr",
		p.SharedDir, p.TerraformVariables())
	if err != nil {
		t.Fatal(err)
	}
	if output, err := tf.Run(t.Context(), "init"); err != nil {
		t.Fatalf("init: %v\n%s", err, output)
	}
	return tf
}

// apply applies the example, with values for some of its variables.
func apply(t *testing.T, tf *director.Terraform, variables ...string) {
	t.Helper()
	arguments := []string{"apply", "-auto-approve"}
	for _, v := range variables {
		arguments = append(arguments, "-var", v)
	}
	if output, err := tf.Run(t.Context(), arguments...); err != nil {
		t.Fatalf("apply: %v\n%s", err, output)
	}
}

func TestChangeThatStopsAdvertsNeverMakesTwoActives(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	tf := p.terraform(t)
	apply(t, tf)
	p.wantActive(t, p.D1, p.D2)
	watching, stop := context.WithCancel(t.Context())
	both := make(chan int)
	go func() { both <- p.countBothActive(watching) }()

	apply(t, tf, "virtual_router_id=52")
	p.wantActive(t, p.D1, p.D2)
	time.Sleep(5 * time.Second) // a backup that receives no adverts takes over after less than 4 s
	stop()
	if n := <-both; n > 0 {
		t.Errorf("both directors held the VIP %d times", n)
	}
	p.wantActive(t, p.D1, p.D2)
}

// A hold keeps a backup from taking over during a change that takes long, as when Terraform dies in the middle. There must
// not be two active directors until the hold expires.
func TestHeldBackupStaysOutHoweverLongTheRestTakes(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.configure(t, "")
	instance := func(vrid, priority int) string {
		return fmt.Sprintf(
			`{"virtual_router_id":%d,"interface":"eth0","priority":%d,"advertisement_interval":"200ms",`+
				`"virtual_addresses":[%q]}`, vrid, priority, vip)
	}
	const path = "/v1/vrrp-instances/web"
	watching, stop := context.WithCancel(t.Context())
	both := make(chan int)
	go func() { both <- p.countBothActive(watching) }()
	put(t, p.D2, path+"?hold=1m", instance(52, 100))
	time.Sleep(3 * time.Second) // without the hold it would take over after 722 ms
	put(t, p.D1, path, instance(52, 150))
	lab.Eventually(t, "d1 is active again", func() bool { return holds(t, p.D1) })
	put(t, p.D2, path, instance(52, 100))
	stop()
	if n := <-both; n > 0 {
		t.Errorf("both directors held the VIP %d times", n)
	}
	p.wantActive(t, p.D1, p.D2)

	// Without the hold there are two. This also shows that countBothActive sees them.
	watching, stop = context.WithCancel(t.Context())
	defer stop()
	go func() { both <- p.countBothActive(watching) }()
	put(t, p.D2, path, instance(53, 100))
	lab.Eventually(t, "d2 is active, too", func() bool { return holds(t, p.D2) })
	time.Sleep(time.Second)
	stop()
	if n := <-both; n == 0 {
		t.Error("nobody saw two active directors")
	}
}

// countBothActive polls until ctx is canceled, and counts how often both directors had the VIP at the same time.
func (p *pair) countBothActive(ctx context.Context) (n int) {
	has := func(d *director.Director) bool {
		addresses, err := d.Host.Addresses()
		return err == nil && slices.Contains(addresses, vip)
	}
	for ctx.Err() == nil {
		if has(p.D1) && has(p.D2) && has(p.D1) {
			n++
		}
		time.Sleep(2 * time.Millisecond)
	}
	return n
}
