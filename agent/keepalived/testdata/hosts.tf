# The configuration of keepalived on east and west, written by lvs-agent convert.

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

# vrrp_instance shared (hosts.conf:5)
resource "lvs_vrrp_instance" "shared" {
  name                = "shared"
  virtual_router_id   = 20
  interface           = "eth0"
  version             = 2
  virtual_addresses   = ["198.51.100.20/26"]
  unicast_minimum_ttl = 1
  unicast             = true
  members = {
    east = { priority = 210, unicast_address = "198.51.100.3" }
    west = { priority = 190, unicast_address = "198.51.100.4" }
  }
}

variable "endpoints" {
  description = "Where the agent of each director listens, such as { east = \"https://192.0.2.11:8443\", west = \"https://192.0.2.12:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}
