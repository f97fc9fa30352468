// Command bench-check measures health checks: how much CPU the agent needs for them, how late they start, which goroutines,
// descriptors and memory they leave behind, and how soon they find a dead server. In a guest with IPVS it also compares
// their cost with keepalived's, and measures how soon a dead server is out of the table.
//
// It prints result tables, and exits with status 1 if a bound is missed. All traffic stays in a dedicated network
// namespace.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags.
type settings struct {
	agent     string
	parts     *bench.Parts
	duration  time.Duration
	tcp, http int
	servers   int
	inside    string // role of a child process, set by its parent
}

// parts are the parts that can be measured, in that order.
func parts() []string { return append(defaultParts(), "growth") }

// defaultParts are the parts that take no more than a minute each.
func defaultParts() []string { return []string{"tcp", "http", "detection", "cost", "deaths"} }

// Values of -inside: the processes that a measurement consists of.
const (
	insideNamespace = "namespace"
	insideServer    = "server"
)

func main() { bench.Main("bench-check", run) }

func run(ctx context.Context) (status int, err error) {
	s, wanted, err := readFlags()
	if err != nil {
		return 0, err
	}
	switch s.inside {
	case insideNamespace:
		return measure(ctx, s, wanted)
	case insideServer:
		return 0, serve(ctx)
	}
	withoutIPVS := slices.DeleteFunc(slices.Clone(wanted), needsIPVS)
	var failure error
	if len(withoutIPVS) > 0 {
		status, failure = runInNamespace(ctx, withoutIPVS)
	}
	withIPVS := slices.DeleteFunc(slices.Clone(wanted), func(part string) bool { return !needsIPVS(part) })
	if len(withIPVS) == 0 {
		return status, failure
	}
	var missed int
	if lab.HasRoot() && lab.HasIPVS() {
		missed, err = runInNamespace(ctx, withIPVS)
	} else {
		useRealtimePriority() // the guest runs on the host's CPUs
		missed, err = bench.InGuest(ctx, "-parts", strings.Join(withIPVS, ","), "-inside", insideNamespace)
	}
	return max(status, missed), errors.Join(failure, err)
}

// needsIPVS reports whether a part compares with keepalived, which exits on a kernel without IPVS.
func needsIPVS(part string) bool { return part == "cost" || part == "deaths" }

// runInNamespace runs this program again for these parts, in a network namespace of its own.
func runInNamespace(ctx context.Context, parts []string) (status int, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, self,
		append(slices.Clone(os.Args[1:]), "-parts", strings.Join(parts, ","), "-inside", insideNamespace)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	err = cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == bench.StatusMissed {
		return bench.StatusMissed, nil
	}
	return 0, err
}

func measure(ctx context.Context, s settings, wanted []string) (status int, err error) {
	loopback, err := netlink.LinkByName("lo")
	if err != nil {
		return 0, err
	}
	if err := netlink.LinkSetUp(loopback); err != nil {
		return 0, fmt.Errorf("bring up the loopback interface: %w", err)
	}
	return s.parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return map[string]func(context.Context, settings, *bench.Report) error{
			"tcp": measureTCP, "http": measureHTTP, "detection": measureDetection, "cost": measureCost,
			"deaths": measureDeaths, "growth": measureGrowth,
		}[part](ctx, s, r)
	})
}

func readFlags() (s settings, wanted []string, err error) {
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	s.parts = bench.PartsFlag("check", parts(), defaultParts())
	flag.DurationVar(&s.duration, "duration", 30*time.Second, "how long each load lasts; 10m for the part growth")
	flag.IntVar(&s.tcp, "tcp", 5000, "TCP checks a second of the part tcp")
	flag.IntVar(&s.http, "http", 2000, "HTTP checks a second of the part http")
	flag.IntVar(&s.servers, "servers", 1000, "servers, with a check a second each, of the parts cost and growth; cost also has fewer")
	flag.StringVar(&s.inside, "inside", "", "for the program's own use")
	flag.Parse()
	if wanted, err = s.parts.Wanted(); err != nil {
		return s, nil, err
	}
	if min(s.tcp, s.http, s.servers) < 1 || max(s.tcp, s.http, s.servers) > 60000 || s.duration < 5*time.Second {
		return s, nil, errors.New("-tcp, -http and -servers are 1 to 60000, -duration is 5s or more")
	}
	s.agent, err = filepath.Abs(s.agent)
	return s, wanted, err
}
