package stacks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// KeepalivedFailoverFile takes keepalived out of the election while it contains 1. keepalived has no command for that.
const KeepalivedFailoverFile = "/etc/keepalived/failover"

// By default, the loser of a split brain yields in silence, and the router keeps its MAC address for up to a minute. With
// vrrp_higher_prio_send_advert, the winner notices and announces the VIP. A periodic refresh would do that later, and would
// pass the client back and forth during the partition.
const keepalivedConfig = `global_defs {
  vrrp_version 3
  vrrp_higher_prio_send_advert true
  script_user root
}
track_file failover {
  file ` + KeepalivedFailoverFile + `
  init_file 0
}
vrrp_script service {
  script "/bin/bash /etc/keepalived/check"
  interval 1
  timeout 1
  fall %d
  init_fail
}
vrrp_instance vip {
  interface eth0
  virtual_router_id 51
  priority %d
  %s
  virtual_ipaddress {
    ` + VIP + `/24
  }
  track_file {
    failover weight 0
  }
  track_script {
    service
  }
}
`

// Keepalived is the usual setup of keepalived: a script that runs every second, and the priorities 150, 100 and 50.
type Keepalived struct {
	// Check is a Bash script. The director gives up the VIP after it has failed Fall times, which should match the module.
	Check string
	Fall  int
	// Options is added to the vrrp_instance, such as nopreempt.
	Options string
}

// Peer returns the setup as the peer of a stack.
func (k Keepalived) Peer() Peer { return Peer{Name: "keepalived", Start: k.start, SendsAdverts: true} }

func (k Keepalived) start(ctx context.Context, s *Site) error {
	for i, n := range s.Directors {
		err := errors.Join(
			n.WriteFile(ctx, "/etc/keepalived/check", k.Check),
			n.WriteFile(ctx, "/etc/keepalived/keepalived.conf", fmt.Sprintf(keepalivedConfig, k.Fall, 150-50*i, k.Options)),
			n.WriteFile(ctx, "/etc/default/keepalived", "DAEMON_ARGS=--vrrp\n"),
			n.Run(ctx, "systemctl enable --now keepalived"),
			lab.Sleep(ctx, time.Second)) // without preemption, d1 wins only if it starts clearly ahead
		if err != nil {
			return err
		}
	}
	return nil
}
