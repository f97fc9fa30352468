package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// Need is a prerequisite of a package's tests.
type Need int

const (
	// NeedRoot is permission to create network namespaces.
	NeedRoot Need = iota
	// NeedIPVS is NeedRoot and IPVS in the kernel.
	NeedIPVS
	// NeedKeepalived is Debian's keepalived.
	NeedKeepalived
	// NeedIPVSAdm is ipvsadm.
	NeedIPVSAdm
	// NeedTcpdump is Debian's tcpdump.
	NeedTcpdump
	// NeedNginx is Debian's nginx.
	NeedNginx
	// NeedRedis is Debian's Redis server.
	NeedRedis
	// NeedOwnMachine is a private kernel and clock, for tests that modify them. Such tests always run in a guest.
	NeedOwnMachine
	// NeedIptables is Debian's iptables, for legacy rules, the only kind that the guest kernel supports.
	NeedIptables
	// NeedPrometheus is Debian's prometheus, with promtool.
	NeedPrometheus
	// NeedRouters is the routing daemons FRR and BIRD.
	NeedRouters
	// NeedGuest is the tools for booting guests, for tests that do so themselves.
	NeedGuest
	// NeedMachine is the tools for booting full VMs.
	NeedMachine
	// NeedStockKernel is a distribution's kernel in a guest, which has both IPVS and nftables, and the program nft.
	NeedStockKernel
)

// Main implements TestMain: it runs the tests where their prerequisites are met, and exits with their status. If the running
// kernel lacks a prerequisite, it reruns the test binary in a guest, with the same flags and working directory. If no guest
// can boot, it prints what is missing and skips all tests. The exit status is then 0, or 1 if LVS_LAB_REQUIRED=1.
//
// A binary built with the race detector cannot run in a guest. It reports a skip and always exits with status 0, so the same
// tests must also be run without the detector.
func Main(m interface{ Run() int }, needs ...Need) {
	os.Exit(runTests(m, os.Stdout, needs))
}

const (
	statusFailed      = 1
	statusInterrupted = 130 // 128 + SIGINT, as in a shell
)

func runTests(m interface{ Run() int }, output io.Writer, needs []Need) (exitStatus int) {
	if err := missingPrograms(needs); err != nil {
		if needsGuest := missingInKernel(needs) != nil; needsGuest {
			err = missingPrograms(append(needs, NeedGuest)) // so that one command installs everything
		}
		return skip(output, err)
	}
	switch err := missingInKernel(needs); {
	case err == nil:
		return runHere(m)
	case os.Getenv(guestVariable) != "":
		_, _ = fmt.Fprintln(output, "lab: even in the guest,", err)
		return statusFailed
	case raceDetector:
		report(output,
			fmt.Errorf("%w, and a guest cannot run a binary with the race detector: run it without -race, too", err))
		return 0
	}

	// Where the tests are required, a guest that does not boot is their failure, so the trial would only cost time.
	err := Installed()
	if err == nil && !isRequired() {
		err = TryGuest(context.Background())
	}
	if err != nil {
		return skip(output, fmt.Errorf("no guest kernel: %w", err))
	}
	return runInGuest(Guest{Stock: slices.Contains(needs, NeedStockKernel)}, output)
}

// runHere runs the tests in this process. An interrupted run removes the networks that its tests created.
func runHere(m interface{ Run() int }) (exitStatus int) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals
		removeNetworksOf(os.Getpid())
		os.Exit(statusInterrupted)
	}()

	if IsGuest() { // the make targets watch the host
		go testmark.WatchStalls(context.Background(), testmark.Stall)
	}
	return m.Run()
}

// runInGuest runs this same program in a guest.
func runInGuest(g Guest, output io.Writer) (exitStatus int) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	self, err := os.Executable()
	if err == nil {
		exitStatus, err = g.Run(ctx, output, append([]string{self}, os.Args[1:]...)...)
	}
	switch {
	case ctx.Err() != nil:
		return statusInterrupted
	case err != nil:
		_, _ = fmt.Fprintln(output, "lab:", err)
		return statusFailed
	}
	return exitStatus
}

// skip reports what is missing and returns the exit status for it.
func skip(output io.Writer, missing error) (exitStatus int) {
	report(output, missing)
	if isRequired() {
		return statusFailed
	}
	return 0
}

// isRequired reports whether a missing prerequisite is a failure instead of a skip.
func isRequired() bool { return os.Getenv(testmark.RequiredVariable) == "1" }

// report prints why no tests run, in the format of an unavailable test so that it is listed as one. Without the last
// line, `go test -json` would attribute the result of the package to that test.
func report(output io.Writer, missing error) {
	reason := strings.Join(strings.Fields(missing.Error()), " ")
	_, _ = fmt.Fprintf(output, "=== RUN   TestMain\n=== ATTR  TestMain %s the lab (%s)\n--- SKIP: TestMain (0.00s)\nPASS\n",
		testmark.UnavailableKey, reason)
}

// missingInKernel returns an error if the running kernel lacks or denies a prerequisite.
func missingInKernel(needs []Need) error {
	for _, need := range needs {
		switch need {
		case NeedOwnMachine, NeedStockKernel:
			if os.Getenv(guestVariable) == "" {
				return errors.New("others work on this machine")
			}
		case NeedRoot, NeedIPVS, NeedMachine:
			if !HasRoot() {
				return errors.New("creating network namespaces needs root")
			}
			if need == NeedIPVS && !HasIPVS() {
				return errors.New("this kernel has no IPVS")
			}
		}
	}
	return nil
}

// missingPrograms returns what is not installed. A guest has the host's programs.
func missingPrograms(needs []Need) error {
	packages := map[string]string{}
	for _, need := range needs {
		switch need {
		case NeedRouters:
			if err := errors.Join(FindFRR(), FindBIRD()); err != nil {
				return err
			}
		case NeedStockKernel:
			if err := FindStockKernel(); err != nil {
				return err
			}
		case NeedRoot, NeedIPVS:
			packages["ip"] = "iproute2"
		case NeedGuest:
			maps.Copy(packages, guestPackages())
		case NeedMachine:
			maps.Copy(packages, guestPackages())
			packages["mmdebstrap"] = "mmdebstrap"
			packages["mke2fs"] = "e2fsprogs"
		case NeedKeepalived:
			packages["keepalived"] = "keepalived"
		case NeedIPVSAdm:
			packages["ipvsadm"] = "ipvsadm"
		case NeedTcpdump:
			packages["tcpdump"] = "tcpdump"
		case NeedNginx:
			packages["nginx"] = "nginx-light"
		case NeedRedis:
			packages["redis-server"] = "redis-server"
		case NeedPrometheus:
			packages["prometheus"], packages["promtool"] = "prometheus", "prometheus"
		case NeedIptables:
			packages["iptables-legacy"] = "iptables"
		}
	}
	return checkInstalled(packages)
}
