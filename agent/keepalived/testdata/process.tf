# The configuration of keepalived on d1 and d2, written by lvs-agent convert.
# Lines that need review are marked TODO.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

# The token of the agents is in the environment variable LVS_TOKEN.
provider "lvs" {
  directors    = { for name, endpoint in var.endpoints : name => { endpoint = endpoint } }
  ca_cert_file = var.ca_cert_file
}

# vrrp_script proxy (process.d1.conf:2)
resource "lvs_check_script" "proxy" {
  name     = "proxy"
  process  = "edgeproxy"
  interval = "2s"
  fall     = 2
}

# vrrp_instance EDGE_1 (process.d1.conf:9)
# TODO process.d1.conf:20: notify "/etc/keepalived/tell.sh": allow it: program "/etc/keepalived/tell.sh" in agent.hcl on
#   each director, with user = "root" and arguments = []; host_environment = true runs the hook outside the agent's
#   sandbox; if the director has the user keepalived_script, keepalived runs it as that user
# TODO process.d1.conf:20, process.d2.conf:20: notify "/etc/keepalived/tell.sh": /etc/keepalived/tell.sh was not read
#   (this host has no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
# TODO process.d1.conf:21: notify_master "/etc/keepalived/take.sh 192.0.2.43": allow it: program
#   "/etc/keepalived/take.sh" in agent.hcl on each director, with user = "root" and arguments = ["192.0.2.43"];
#   host_environment = true runs the hook outside the agent's sandbox; if the director has the user keepalived_script,
#   keepalived runs it as that user
# TODO process.d1.conf:21, process.d2.conf:21: notify_master "/etc/keepalived/take.sh 192.0.2.43":
#   /etc/keepalived/take.sh was not read (this host has no copy): copy it next to keepalived.conf, or run lvs-agent
#   convert --compare on the director
# process.d1.conf:20, process.d2.conf:20: notify "/etc/keepalived/tell.sh": it is killed after 5m, the longest hook
#   timeout, or after 5s when the agent stops; keepalived sets no limit
# process.d1.conf:21, process.d2.conf:21: notify_master "/etc/keepalived/take.sh 192.0.2.43": it is killed after 5m, the
#   longest hook timeout, or after 5s when the agent stops; keepalived sets no limit
# Not needed here: state BACKUP (line 10, process.d2.conf:10)
resource "lvs_vrrp_instance" "edge_1" {
  name              = "EDGE_1"
  virtual_router_id = 43
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.43/24"]
  track_scripts     = { (lvs_check_script.proxy.name) = { weight = -60 } }
  notify = {
    active = {
      command = ["/etc/keepalived/take.sh", "192.0.2.43"]
      states  = ["active"]
      timeout = "5m"
    }
    all = { command = ["/etc/keepalived/tell.sh"], style = "keepalived", timeout = "5m" }
  }
  members = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

variable "endpoints" {
  description = "Where the agent of each director listens, such as { d1 = \"https://192.0.2.11:8443\", d2 = \"https://192.0.2.12:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}
