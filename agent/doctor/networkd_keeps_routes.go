package doctor

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// networkdDropIns matches the files that doctor advised creating until 0.8.0.
const networkdDropIns = "etc/systemd/network/*.network.d/lvs-agent.conf"

func networkdKeepsRoutes() Cause {
	return Cause{
		Name:    "networkd_keeps_routes",
		Symptom: "An old gateway or address remains after `netplan apply`: systemd-networkd has a drop-in that `doctor` used to advise",
		Remedy:  "Delete the drop-in `lvs-agent.conf`",
		find:    func(context.Context, *Director) (spec.Warnings, error) { return findNetworkdDropIns("/") },
	}
}

// findNetworkdDropIns covers every interface, because a drop-in does its harm without a VIP too.
func findNetworkdDropIns(root string) (all spec.Warnings, _ error) {
	files, _ := filepath.Glob(filepath.Join(root, networkdDropIns)) // the pattern is well-formed
	for _, file := range files {
		has, err := assignments(file)
		if err != nil {
			return all, err
		}
		if has["KeepConfiguration"] != "static" {
			continue // the operator has put the file to another use
		}

		all = append(all, spec.Warning{
			Object: spec.Subject{Name: file},
			Message: "this file makes systemd-networkd keep old gateways, routes and addresses after a network change. " +
				"The agent does not need it, and restores a VIP that systemd-networkd removes",
			Fix: spec.FixByRunning("to delete it, run", "rm '"+strings.ReplaceAll(file, "'", `'\''`)+"'"),
		})
	}
	return all, nil
}
