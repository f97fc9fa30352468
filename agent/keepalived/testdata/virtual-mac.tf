# The configuration of keepalived on d1 and d2, written by lvs-agent convert.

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

# vrrp_instance gate (virtual-mac.d1.conf:2)
# virtual-mac.d1.conf:8, virtual-mac.d2.conf:8: use_vmac: an address adds no route to its network: that comes from the
#   interface's own address, or from virtual_routes
resource "lvs_vrrp_instance" "gate" {
  name                   = "gate"
  virtual_router_id      = 44
  interface              = "eth0"
  advertisement_interval = "500ms"
  virtual_addresses      = ["192.0.2.44/24"]
  checksum_compatibility = "rfc5798"
  virtual_mac            = true
  members                = { d1 = { priority = 150 }, d2 = { priority = 100 } }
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
