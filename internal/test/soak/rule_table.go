package soak

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
)

// tableIsWanted checks that the kernel's IPVS table matches the desired state from the API and Terraform.
func tableIsWanted() rule {
	return rule{
		name: "table", description: "the kernel's IPVS table is what was asked for, and all real servers are in it",
		settles: func(ctx context.Context, s *site) string {
			for _, name := range directors() {
				got, err := s.directors[name].Table(ctx)
				if err != nil {
					return err.Error()
				}
				if diff := cmp.Diff(s.wantedTable(name), got); diff != "" {
					return fmt.Sprintf("%s (-want +got):\n%s", name, diff)
				}
			}
			return ""
		},
	}
}

// wantedTable returns the expected table as sorted ipvsadm commands.
func (s *site) wantedTable(name string) string {
	var lines []string
	add := func(format string, arguments ...any) { lines = append(lines, fmt.Sprintf(format+"\n", arguments...)) }
	for _, r := range virtualRouters() {
		service := r.address.Addr().String() + ":80"
		if r.address.Addr().Is6() {
			service = "[" + r.address.Addr().String() + "]:80"
		}
		add("-A -t %s -s rr", service)
		for _, server := range r.realServers() {
			add("-a -t %s -r %s -g -w 1", service, server)
		}
	}
	add("-A -t 192.0.2.100:81 -s wrr")
	for server, weight := range s.directors[name].weights {
		if weight[0] != noServer {
			add("-a -t 192.0.2.100:81 -r %s -m -w %d", server, weight[0])
		}
	}
	if s.terraform.applies > 0 {
		add("-A -t 192.0.2.100:82 -s wlc")
		for _, port := range s.terraform.wanted.Keyed {
			add("-a -t 192.0.2.100:82 -r 192.0.2.21:%d -m -w 1", port)
		}
		for _, port := range s.terraform.wanted.Listed {
			add("-a -t 192.0.2.100:82 -r 192.0.2.22:%d -m -w 1", port)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
