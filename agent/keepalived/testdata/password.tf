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

# vrrp_instance door (password.conf:1)
# password.conf:7: auth_pass …: keepalived sends only the first 8 bytes: use those
resource "lvs_vrrp_instance" "door" {
  name                 = "door"
  virtual_router_id    = 9
  interface            = "eth0"
  version              = 2
  virtual_addresses    = ["192.0.2.9/24"]
  auth_pass_wo         = var.door_auth_pass
  auth_pass_wo_version = 1
  members              = { d1 = { priority = 100 } }
}

# vrrp_instance gate (password.conf:14)
resource "lvs_vrrp_instance" "gate" {
  name                 = "gate"
  virtual_router_id    = 10
  interface            = "eth0"
  version              = 2
  virtual_addresses    = ["192.0.2.10/24"]
  auth_pass_wo         = var.gate_auth_pass
  auth_pass_wo_version = 1
  members              = { d1 = { priority = 100 } }
}

# vrrp_instance modern (password.conf:27)
# Not needed here: auth_pass … (line 35)
resource "lvs_vrrp_instance" "modern" {
  name                   = "modern"
  virtual_router_id      = 11
  interface              = "eth0"
  advertisement_interval = "250ms"
  virtual_addresses      = ["192.0.2.11/24"]
  checksum_compatibility = "rfc5798"
  members                = { d1 = { priority = 100 } }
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

variable "door_auth_pass" {
  description = "The first 8 bytes of auth_pass in password.conf:7."
  type        = string
  sensitive   = true
  ephemeral   = true
}

variable "gate_auth_pass" {
  description = "auth_pass in password.conf:20."
  type        = string
  sensitive   = true
  ephemeral   = true
}
