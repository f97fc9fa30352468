# The configuration of keepalived on d1, written by lvs-agent convert.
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

# vrrp_instance cloud (cloud.conf:1)
# TODO cloud.conf:8: notify_master "/opt/cloud/take.sh 203.0.113.24": allow it: program "/opt/cloud/take.sh" in
#   agent.hcl on each director, with user = "root" and arguments = ["203.0.113.24"]; host_environment = true runs the
#   hook outside the agent's sandbox; if the director has the user keepalived_script, keepalived runs it as that user
# TODO cloud.conf:8: notify_master "/opt/cloud/take.sh 203.0.113.24": /opt/cloud/take.sh was not read (this host has no
#   copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
# cloud.conf:8: notify_master "/opt/cloud/take.sh 203.0.113.24": it is killed after 5m, the longest hook timeout, or
#   after 5s when the agent stops; keepalived sets no limit
resource "lvs_vrrp_instance" "cloud" {
  name                = "cloud"
  virtual_router_id   = 24
  interface           = "ens5"
  version             = 2
  unicast_minimum_ttl = 1
  notify = {
    active = {
      command = ["/opt/cloud/take.sh", "203.0.113.24"]
      states  = ["active"]
      timeout = "5m"
    }
  }
  virtual_addresses        = []
  unicast                  = true
  additional_unicast_peers = ["192.0.2.35"]
  members                  = { d1 = { priority = 100, unicast_address = var.d1_ens5_unicast_address } }
}

# vrrp_instance inner (cloud.conf:19)
# TODO cloud.conf:16: notify "/opt/cloud/tell.sh": allow it: program "/opt/cloud/tell.sh" in agent.hcl on each director,
#   with user = "root" and arguments = []; host_environment = true runs the hook outside the agent's sandbox; if the
#   director has the user keepalived_script, keepalived runs it as that user
# TODO cloud.conf:16: notify "/opt/cloud/tell.sh": /opt/cloud/tell.sh was not read (this host has no copy): copy it next
#   to keepalived.conf, or run lvs-agent convert --compare on the director
# cloud.conf:16: notify "/opt/cloud/tell.sh": it is killed after 5m, the longest hook timeout, or after 5s when the
#   agent stops; keepalived sets no limit
resource "lvs_vrrp_instance" "inner" {
  name                = "inner"
  virtual_router_id   = 25
  interface           = "ens5"
  version             = 2
  virtual_addresses   = ["192.0.2.37/24"]
  unicast_minimum_ttl = 1
  sync_group          = "pair"
  yield_on            = []
  notify = {
    group-all = {
      command = ["/opt/cloud/tell.sh"]
      style   = "keepalived_group"
      timeout = "5m"
    }
  }
  unicast                  = true
  additional_unicast_peers = ["192.0.2.35"]
  members                  = { d1 = { priority = 100, unicast_address = var.d1_ens5_unicast_address } }
}

# vrrp_instance outer (cloud.conf:31)
resource "lvs_vrrp_instance" "outer" {
  name              = "outer"
  virtual_router_id = 25
  interface         = "ens6"
  version           = 2
  virtual_addresses = ["198.51.100.37/24"]
  sync_group        = "pair"
  yield_on          = []
  members           = { d1 = { priority = 100 } }
}

variable "endpoints" {
  description = "Where the agent of each director listens, such as { d1 = \"https://192.0.2.11:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}

variable "d1_ens5_unicast_address" {
  description = "Source address for the adverts of d1 on ens5: keepalived.conf has no unicast_src_ip."
  type        = string
}
