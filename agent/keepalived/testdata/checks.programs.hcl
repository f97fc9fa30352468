# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.
# If a director has the user keepalived_script, that user replaces root where keepalived.conf names none.
# lvs-agent init --keepalived checks this, and adds the right blocks.

program "/etc/keepalived/tell.sh" {
  user             = "root"
  host_environment = true
  allow {
    arguments = ["quorum", "web", "down"]
  }
  allow {
    arguments = ["quorum", "web", "up"]
  }
  allow {
    arguments = ["server", "web", "down"]
  }
  allow {
    arguments = ["server", "web", "up"]
  }
}
