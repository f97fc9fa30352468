# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.

program "/etc/keepalived/tell.sh" {
  user             = "root"
  host_environment = true
  allow {
    arguments = ["up"]
  }
  allow {
    arguments = ["down"]
    user      = "monitor"
  }
}

program "/usr/bin/curl" {
  user = "monitor"
  allow {
    arguments = ["-fsL", "http://127.0.0.1/"]
  }
  allow {
    arguments = ["-fs", "http://192.0.2.9/stopped"]
  }
}

program "/usr/bin/postqueue" {
  user      = "postfix"
  arguments = ["-p"]
}
