package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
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
		Symptom: "VIPs disappear briefly after a package update or network change: systemd-networkd or NetworkManager removed them from the interface",
		Remedy: "With systemd-networkd, set `KeepConfiguration=static` for the interface. With NetworkManager, run `lvs-agent " +
			"failover` before such a change",
		find: findAddressesTaken,
	}
}

func findAddressesTaken(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	for _, iface := range slices.Sorted(maps.Keys(d.carriers())) {
		i, err := net.InterfaceByName(iface)
		if err != nil {
			continue // the instance's status reports the missing interface
		}

		file, err := networkdTakes("/", i.Index)
		if err != nil {
			return all, err
		}
		if file != "" {
			more := "/etc/systemd/network/" + filepath.Base(file) + ".d"
			all = append(all, spec.Warning{
				Object: spec.Subject{Name: file},
				Message: fmt.Sprintf("systemd-networkd manages %s with this file, and removes the VIPs whenever it restarts, as it "+
					"does during package updates", iface),
				Fix: spec.FixByRunning("to prevent that from its next start on, run", "mkdir -p "+more,
					`printf '[Network]\nKeepConfiguration=static\n' >`+more+"/lvs-agent.conf"),
			})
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

// networkdTakes returns the .network file of an interface whose addresses systemd-networkd replaces with its own, or "".
func networkdTakes(root string, index int) (file string, err error) {
	state, err := assignments(filepath.Join(root, "run/systemd/netif/links", strconv.Itoa(index)))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil || state["ADMIN_STATE"] == "unmanaged" || state["NETWORK_FILE"] == "" {
		return "", err
	}

	file = state["NETWORK_FILE"]
	files := []string{filepath.Join(root, file)}
	for _, dir := range []string{"usr/lib", "run", "etc"} { // in increasing precedence
		more, _ := filepath.Glob(filepath.Join(root, dir, "systemd/network", filepath.Base(file)+".d/*.conf")) // the pattern is well-formed
		files = append(files, more...)
	}

	keeps := ""
	for _, one := range files {
		has, err := assignments(one)
		if err != nil {
			return "", err
		}
		if value, set := has["KeepConfiguration"]; set {
			keeps = value
		}
	}

	if slices.Contains([]string{"static", "yes", "true", "on", "1"}, keeps) {
		return "", nil
	}
	return file, nil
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
