package soak

import "context"

func tableChanged() fault {
	return fault{
		name: "table-changed", description: "another process changes a weight and a scheduler, and adds a real server",
		hosts: directors(), part: "table",
		logs: []string{"drift detected in the IPVS table"},
		begin: func(ctx context.Context, s *site, host string) error {
			return s.run(ctx, host,
				"ipvsadm -E -t 192.0.2.100:80 -s wlc",
				"ipvsadm -e -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 7",
				"ipvsadm -a -t 192.0.2.101:80 -r 192.0.2.29:80 -g -w 0")
		},
	}
}
