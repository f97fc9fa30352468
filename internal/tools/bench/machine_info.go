package bench

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Machine describes the environment of a measurement.
type Machine struct {
	Processor string
	Cores     int
	Memory    float64 // bytes
	Kernel    string
	// Guest reports whether the programs ran in a guest because the host's kernel has no IPVS.
	Guest bool
	// Virtual reports whether the CPU runs under a hypervisor.
	Virtual bool
	// Load is the one-minute load average at the end, including the benchmark's own load.
	Load float64
	// Note is the value of BENCH_NOTE: conditions that cannot be detected, such as other work on the host.
	Note string `json:",omitempty"`
	// Versions are those of the measured programs.
	Versions map[string]string
}

// ThisMachine describes the host that this process runs on.
func ThisMachine() Machine {
	m := Machine{Cores: runtime.NumCPU(), Guest: lab.IsGuest(), Note: os.Getenv("BENCH_NOTE"),
		Versions: map[string]string{}}
	processors, _ := os.ReadFile("/proc/cpuinfo")
	if found := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(processors); found != nil {
		m.Processor = strings.Join(strings.Fields(string(found[1])), " ")
	}
	m.Virtual = strings.Contains(string(processors), " hypervisor")
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		m.Memory = float64(info.Totalram) * float64(info.Unit)
		m.Load = float64(info.Loads[0]) / (1 << 16) // SI_LOAD_SHIFT in linux/sched/loadavg.h
	}
	var name unix.Utsname
	if unix.Uname(&name) == nil {
		m.Kernel, _, _ = strings.Cut(unix.ByteSliceToString(name.Release[:]), "-")
	}
	for _, program := range []string{"keepalived", "ipvsadm"} {
		// Without IPVS, ipvsadm fails with a message that contains the kernel's version.
		if output, err := exec.Command(program, "--version").CombinedOutput(); err == nil {
			m.addVersion(program, string(output))
		}
	}
	if text, err := lab.FRRVersion(); err == nil {
		m.addVersion("FRR", text)
	}
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, module := range build.Deps {
			if module.Path == "github.com/moby/ipvs" {
				m.addVersion("moby/ipvs", module.Version)
			}
		}
	}
	return m
}

// addVersion extracts the version from a program's output.
func (m Machine) addVersion(program, output string) {
	if found := regexp.MustCompile(`\d+(\.\d+)+`).FindString(output); found != "" {
		m.Versions[program] = found
	}
}
