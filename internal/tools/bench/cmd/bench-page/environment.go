package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// hardware describes the hosts of the reports used so far.
func (r *results) hardware() string {
	var hosts []string
	for _, report := range r.used {
		m, cpus := report.Machine, "CPUs"
		if m.Virtual {
			cpus = "vCPUs"
		}
		if !m.Guest {
			hosts = append(hosts, fmt.Sprintf("%s, %d %s, %.0f GB, Linux %s", m.Processor, m.Cores, cpus, m.Memory/1e9, m.Kernel))
		}
	}
	return strings.Join(distinct(hosts), "; ")
}

// environment describes the conditions of the reports used so far. Where reports differ, it lists every value.
func (r *results) environment() string {
	var guests, programs, times, earlier []string
	noted := map[string][]string{} // names of reports, by note
	var loads []float64
	for _, report := range r.used {
		m := report.Machine
		times = append(times, report.At.UTC().Format("2006-01-02 15:04"))
		if m.Guest {
			guests = append(guests, fmt.Sprintf("%s %s, %d CPU", guestKind(m), m.Kernel, m.Cores))
		} else {
			loads = append(loads, m.Load)
		}
		for _, run := range report.RunsOfThisVersion() {
			if !run.Machine.Guest && run.Machine.Processor != m.Processor {
				earlier = append(earlier, run.Machine.Processor)
			}
		}
		if m.Note != "" {
			noted[m.Note] = append(noted[m.Note], "`"+report.Part+"`")
		}
		for program, version := range m.Versions {
			programs = append(programs, program+" "+version)
		}
	}
	if len(loads) == 0 {
		return ""
	}
	var notes []string
	for note, parts := range noted {
		if len(parts) < len(r.used) {
			note += " This applies to " + strings.Join(distinct(parts), ", ") + "."
		}
		notes = append(notes, note)
	}
	rows := [][]string{
		{"Host", r.hardware()},
		{"Guest", strings.Join(distinct(guests), "; ")},
		{"Versions", strings.Join(distinct(programs), ", ")},
		{"Benchmarks started", slices.Min(times) + " to " + slices.Max(times) + " UTC"},
		{"Load average", fmt.Sprintf("%.1f to %.1f at the end of each benchmark on the host, including its own load",
			slices.Min(loads), slices.Max(loads))},
		{"Other hosts of earlier runs", strings.Join(distinct(earlier), "; ")},
		{"Conditions", strings.Join(distinct(notes), " ")},
	}
	return markdown([]string{"Item", "Value"}, slices.DeleteFunc(rows, func(cells []string) bool { return cells[1] == "" }))
}

func guestKind(m bench.Machine) string {
	if m.Processor == "UML" {
		return "User-Mode Linux"
	}
	return "QEMU without acceleration, Linux"
}
