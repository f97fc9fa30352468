# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.

program "/etc/keepalived/notify.sh" {
  user = "root"
}
