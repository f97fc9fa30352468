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

# vrrp_instance both (families.conf:1)
# TODO its link-local address comes first here, as RFC 9568 requires: every keepalived in the virtual router needs the
#   same list first
# TODO families.conf:7: 192.0.2.17/24: omitted, as in keepalived: the instance is IPv6; create a separate instance for
#   it
resource "lvs_vrrp_instance" "both" {
  name              = "both"
  virtual_router_id = 17
  interface         = "eth0"
  virtual_addresses = ["fe80::17/64", "2001:db8:17::1/64"]
  members           = { d1 = { priority = 100 } }
}

# vrrp_instance six (families.conf:12)
# TODO fe80::12/64 is new: the first address is link-local, as RFC 9568 requires; every keepalived in the virtual router
#   needs the same list first
resource "lvs_vrrp_instance" "six" {
  name              = "six"
  virtual_router_id = 18
  interface         = "eth0"
  virtual_addresses = ["fe80::12/64", "2001:db8:18::1/64"]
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
