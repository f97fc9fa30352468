package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func keepalivedRuns() Cause {
	return Cause{
		Name:    "keepalived_runs",
		Symptom: "VIPs and services flap after a migration: keepalived is still running on this host, or started again at boot",
		Remedy:  "Run `systemctl disable keepalived`, then `systemctl kill --signal=KILL keepalived`, which leaves VIPs and services in place",
		find:    findKeepalivedRuns,
	}
}

func findKeepalivedRuns(_ context.Context, d *Director) (spec.Warnings, error) {
	for _, w := range d.Status.WarningDetails {
		if w.Code == spec.WarningKeepalivedRuns {
			return spec.Warnings{w}, nil
		}
	}

	// The agent checks only once a minute, and may lack permission to read the file.
	running, err := process.Find("keepalived")
	if err != nil || len(running) == 0 {
		return nil, err
	}

	file := migration.ConfigFile(running[0].Arguments)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // no configuration, so no conflict
	}
	address := d.virtualAddressIn(string(text))
	if err != nil || address == "" {
		return nil, err
	}

	return spec.Warnings{spec.KeepalivedConflict(file, address)}, nil
}

// virtualAddressIn returns a virtual address of the director that a keepalived.conf lists as a VIP, or "".
func (d *Director) virtualAddressIn(text string) string {
	virtual := map[string]bool{}
	for vip := range d.Desired.InstanceVIPs() {
		virtual[vip.String()] = true
	}

	inList := false
	for line := range strings.Lines(text) {
		if comment := strings.IndexAny(line, "#!"); comment >= 0 {
			line = line[:comment]
		}
		for _, word := range strings.Fields(line) {
			switch address, _, _ := strings.Cut(word, "/"); {
			case strings.HasPrefix(word, "virtual_ipaddress"):
				inList = true
			case word == "}":
				inList = false
			case inList && virtual[address]:
				return address
			}
		}
	}
	return ""
}
