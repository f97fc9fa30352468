# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.
# If a director has the user keepalived_script, that user replaces root where keepalived.conf names none.
# lvs-agent init --keepalived checks this, and adds the right blocks.

program "/opt/radius/check.pl" {
  user = "root"
}
