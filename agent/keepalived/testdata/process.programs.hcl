# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.
# If a director has the user keepalived_script, that user replaces root where keepalived.conf names none.
# lvs-agent init --keepalived checks this, and adds the right blocks.

program "/etc/keepalived/take.sh" {
  user             = "root"
  arguments        = ["192.0.2.43"]
  host_environment = true
}

program "/etc/keepalived/tell.sh" {
  user             = "root"
  arguments        = []
  host_environment = true
}
