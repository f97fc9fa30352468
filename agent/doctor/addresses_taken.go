package doctor

import (
	"context"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func addressesTaken() Cause {
	return Cause{
		Name:    "addresses_taken",
		Symptom: "VIPs disappear briefly after a package update or network change: NetworkManager removed them from the interface",
		Remedy:  "Run `lvs-agent failover` before such a change",
		find:    findAddressesTaken,
	}
}

func findAddressesTaken(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	for _, iface := range slices.Sorted(maps.Keys(d.carriers())) {
		i, err := net.InterfaceByName(iface)
		if err != nil {
			continue // the instance's status reports the missing interface
		}

		if instance := d.restoredOn(iface); instance != "" && networkManagerHas("/", i.Index) {
			all = append(all, spec.Warning{
				Object: spec.Subject{Name: iface},
				Message: "NetworkManager manages this interface, and removes the VIPs whenever it activates the connection: the " +
					"agent has had to restore some",
				Fix: spec.FixByRunning("to fail over before such a change, run", "lvs-agent failover "+instance),
			})
		}
	}
	return all, nil
}

// restoredOn returns an instance whose addresses on an interface had to be restored, or "".
func (d *Director) restoredOn(iface string) string {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		v := d.Desired.VRRPInstances[name]
		if len(v.AddressesOn()[iface]) > 0 && d.Status.VRRPInstances[name].AddressesRestored > 0 {
			return name
		}
	}
	return ""
}

// networkManagerHas reports whether NetworkManager manages an interface.
func networkManagerHas(root string, index int) bool {
	state, err := assignments(filepath.Join(root, "run/NetworkManager/devices", strconv.Itoa(index)))
	return err == nil && state["managed"] == "true"
}

// assignments parses the NAME=value lines of a file.
func assignments(file string) (map[string]string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	all := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if name, value, ok := strings.Cut(line, "="); ok {
			all[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return all, nil
}
