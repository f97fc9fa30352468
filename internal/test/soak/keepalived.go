package soak

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// keepalived is the third router of "web", with the least priority. It balances, too.
type keepalived struct {
	host    *lab.Host
	process *lab.Keepalived
}

const keepalivedConfiguration = `global_defs {
	vrrp_version 3
}
vrrp_instance web {
	state BACKUP
	interface eth0
	virtual_router_id 51
	priority 50
	advert_int 0.5
	virtual_ipaddress {
		192.0.2.100/24
	}
}
virtual_server 192.0.2.100 80 {
	delay_loop 1
	lb_algo rr
	lb_kind DR
	protocol TCP
	real_server 192.0.2.21 80 {
		TCP_CHECK {
			connect_timeout 1
		}
	}
	real_server 192.0.2.22 80 {
		TCP_CHECK {
			connect_timeout 1
		}
	}
}
`

func (k *keepalived) start(ctx context.Context) (err error) {
	k.process, err = k.host.StartKeepalived(context.WithoutCancel(ctx), keepalivedConfiguration)
	return err
}
