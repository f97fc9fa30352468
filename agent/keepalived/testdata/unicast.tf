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

# vrrp_instance dns (unicast.d1.conf:2)
resource "lvs_vrrp_instance" "dns" {
  name                   = "dns"
  virtual_router_id      = 36
  interface              = "eth0"
  virtual_addresses      = ["192.0.2.36/24"]
  checksum_compatibility = "rfc5798"
  unicast_minimum_ttl    = 1
  accept_mode            = true
  yield_on               = []
  unicast                = true
  members = {
    d1 = { priority = 150, unicast_address = "192.0.2.3" }
    d2 = { priority = 100, unicast_address = "192.0.2.4" }
  }
  depends_on = [lvs_real_server.port_5353_udp]
}

# virtual_server 192.0.2.36 5353 (unicast.d1.conf:16)
resource "lvs_virtual_server" "port_5353_udp" {
  name              = "port-5353-udp"
  address           = "192.0.2.36"
  port              = 5353
  protocol          = "udp"
  scheduler         = "rr"
  forwarding_method = "nat"
  one_packet        = true
  health_check      = { fall = 2, retry_interval = "1s", tcp = { port = 80 } }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "port_5353_udp" {
  for_each       = toset(["192.0.2.27", "192.0.2.28"])
  virtual_server = lvs_virtual_server.port_5353_udp.name
  address        = each.key
  port           = 5353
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
