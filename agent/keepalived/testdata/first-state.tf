# The configuration of keepalived on d1, written by lvs-agent convert.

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

# vrrp_instance ground (first-state.conf:1)
# first-state.conf:3: nopreempt: keepalived ignores it with state MASTER or priority 255: to enable it, set preempt =
#   false
# first-state.conf:4: preempt_delay 30: keepalived ignores it with state MASTER or in strict mode: to enable it, set
#   preempt_delay = "30s"
# Not needed here: state MASTER (line 2)
resource "lvs_vrrp_instance" "ground" {
  name              = "ground"
  virtual_router_id = 12
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.12/24"]
  members           = { d1 = { priority = 140 } }
}

# vrrp_instance attic (first-state.conf:13)
# first-state.conf:14: state PRIMARY: it is not a valid state, and keepalived treats it as BACKUP; only the priority
#   decides which director is active
resource "lvs_vrrp_instance" "attic" {
  name              = "attic"
  virtual_router_id = 13
  interface         = "eth0"
  preempt           = false
  version           = 2
  virtual_addresses = ["192.0.2.13/24"]
  members           = { d1 = { priority = 60 } }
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
