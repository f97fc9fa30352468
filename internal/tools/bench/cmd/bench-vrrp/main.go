// Command bench-vrrp compares the agent's VRRP with keepalived's, and with FRR's if it is available. Each pair of
// directors has its own network, and a client and a packet capture measure all pairs in the same way. It prints result
// tables, and exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags.
type settings struct {
	agent     string
	parts     *bench.Parts
	runs      int
	instances int
	interval  time.Duration
	load      time.Duration
	cpu       time.Duration
	vip       time.Duration
	flood     time.Duration
	peers     bool
}

// parts are the parts that can be measured, in that order.
func parts() []string {
	return []string{"cut-1s", "cut-100ms", "cut-10ms", "busy-100ms", "stop-1s", "failover-1s", "addresses", "vip", "cpu", "load",
		"load-10ms", "upgrade", "flood"}
}

func main() { bench.Main("bench-vrrp", run) }

func run(ctx context.Context) (status int, err error) {
	s, wanted, err := readFlags()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() {
		return 0, errors.New("network namespaces of this kernel are wanted, and so root: a guest has no time to " +
			"measure with")
	}
	// The client's threads must not queue for one of the scheduler's processors when their sleep is over.
	runtime.GOMAXPROCS(runtime.NumCPU() + 4)
	dir, err := os.MkdirTemp("", "lvs-bench-vrrp-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return s.parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return measure(ctx, s, dir, part, r)
	})
}

func measure(ctx context.Context, s settings, dir, part string, r *bench.Report) error {
	switch part {
	case "addresses":
		return measureAddresses(ctx, s, dir, r)
	case "vip":
		return measureVIP(ctx, s, dir, r)
	case "cpu":
		return measureCost(ctx, s, dir, r)
	case "upgrade":
		return measureUpgrade(ctx, s, dir, r)
	case "flood":
		return measureFlood(ctx, s, dir, r)
	case "load":
		return measureUnderLoad(ctx, s, dir, virtualRouters{count: s.instances, interval: s.interval}, r)
	case "load-10ms":
		return measureUnderLoad(ctx, s, dir, virtualRouters{count: 1, interval: 10 * time.Millisecond}, r)
	}
	how, text, _ := strings.Cut(part, "-")
	interval, err := time.ParseDuration(text)
	if err != nil {
		return err
	}
	return measureTakeover(ctx, s, dir, how, interval, r)
}

func readFlags() (s settings, wanted []string, err error) {
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	s.parts = bench.PartsFlag("vrrp", parts(), parts())
	flag.IntVar(&s.runs, "runs", 7, "failovers of each kind, and upgrades; the median is reported")
	flag.IntVar(&s.instances, "instances", 250, "virtual routers of the parts cpu, flood and load; a part of them in cpu, too")
	flag.DurationVar(&s.interval, "interval", 100*time.Millisecond, "how often those advertise")
	flag.DurationVar(&s.load, "load", time.Minute, "how long the parts load and load-10ms count transitions")
	flag.DurationVar(&s.cpu, "cpu", 12*time.Second, "how long the part cpu counts processor time")
	flag.DurationVar(&s.vip, "vip", housekeepingCycle, "how long the part vip counts processor time")
	flag.BoolVar(&s.peers, "peers", true, "measure keepalived, too, in the parts cpu, flood, load and load-10ms, and smaller numbers of routers in cpu")
	flag.DurationVar(&s.flood, "flood", 3*time.Second, "how long each flood of the part flood lasts")
	flag.Parse()
	if wanted, err = s.parts.Wanted(); err != nil {
		return s, nil, err
	}
	if s.runs < 1 || s.instances < 1 || s.instances > 255 {
		return s, nil, errors.New("-runs is 1 or more, -instances 1 to 255")
	}
	if s.vip < checkInterval {
		return s, nil, fmt.Errorf("-vip is %s or more", checkInterval)
	}
	s.agent, err = filepath.Abs(s.agent)
	for _, program := range []string{s.agent, "keepalived", "stress-ng"} {
		if _, missing := exec.LookPath(program); missing != nil {
			err = errors.Join(err, missing)
		}
	}
	return s, wanted, err
}
