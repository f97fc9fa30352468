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

# vrrp_instance four (modern.d1.conf:6)
resource "lvs_vrrp_instance" "four" {
  name                   = "four"
  virtual_router_id      = 35
  interface              = "eth0"
  preempt                = false
  advertisement_interval = "500ms"
  virtual_addresses      = ["192.0.2.35/24"]
  checksum_compatibility = "rfc5798"
  members                = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

# vrrp_instance six (modern.d1.conf:17)
resource "lvs_vrrp_instance" "six" {
  name                   = "six"
  virtual_router_id      = 35
  interface              = "eth0"
  preempt                = false
  advertisement_interval = "500ms"
  virtual_addresses      = ["fe80::35/64", "2001:db8::35/64"]
  accept_mode            = true
  yield_on               = []
  members                = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  depends_on             = [lvs_real_server.http]
}

# virtual_server 2001:db8::35 80 (modern.d1.conf:29)
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "2001:db8::35"
  port              = 80
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, retry_interval = "1s", tcp = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "http" {
  for_each       = toset(["2001:db8::25", "2001:db8::26"])
  virtual_server = lvs_virtual_server.http.name
  address        = each.key
  port           = 80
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
