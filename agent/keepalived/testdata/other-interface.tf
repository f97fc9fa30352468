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

# vrrp_instance router (other-interface.conf:2)
# other-interface.conf:19: default via 203.0.113.14 dev wan0 metric 50: the instance is in fault while wan0 is down, as
#   with keepalived: its weight in track_interface has no effect
# Not needed here: state BACKUP (line 3)
resource "lvs_vrrp_instance" "router" {
  name                   = "router"
  virtual_router_id      = 7
  interface              = "lan0"
  version                = 2
  advertisement_interval = "2s"
  virtual_addresses      = ["192.0.2.129/25", "203.0.113.9/29"]
  address_options = {
    "192.0.2.129/25" = { label = "lan0:1" }
    "203.0.113.9/29" = { interface = "wan0" }
  }
  excluded_addresses = [{ address = "2001:db8:7::1/64" }]
  virtual_routes = [
    { destination = "0.0.0.0/0", via = "203.0.113.14", interface = "wan0", metric = 50 },
    { destination = "198.51.100.0/24", type = "blackhole" },
  ]
  track_interfaces = { wan0 = {} }
  yield_on         = []
  members          = { d1 = { priority = 120 } }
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
