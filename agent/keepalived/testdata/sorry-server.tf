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

# virtual_server 192.0.2.19 25 (sorry-server.conf:1)
# TODO sorry-server.conf:5: sorry_server 192.0.2.70 25: omitted, because it is one of the real servers: when all checks
#   fail, no server responds; use another host
resource "lvs_virtual_server" "smtp" {
  name              = "smtp"
  address           = "192.0.2.19"
  port              = 25
  scheduler         = "wlc"
  forwarding_method = "nat"
  health_check = {
    interval       = "20s"
    timeout        = "6s"
    fall           = 2
    retry_interval = "1s"
    smtp           = { hello = "d1.example.com" }
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
}

resource "lvs_real_server" "smtp" {
  for_each       = toset(["192.0.2.69", "192.0.2.70"])
  virtual_server = lvs_virtual_server.smtp.name
  address        = each.key
  port           = 25
}

# virtual_server 192.0.2.19 53 (sorry-server.conf:21)
# TODO it has no protocol, which is UDP for keepalived
# recommended = false, because wlc with one_packet sends all packets to one server
resource "lvs_virtual_server" "dns" {
  name              = "dns"
  address           = "192.0.2.19"
  port              = 53
  protocol          = "udp"
  scheduler         = "wlc"
  forwarding_method = "nat"
  one_packet        = true
  health_check = {
    interval = "20s"
    timeout  = "5s"
    fall     = 4
    dns      = { name = "www.example.com" }
  }
  initial_state = "up"
  on_failure    = "remove"
  sorry_server  = { address = "192.0.2.72", port = 53 }
  recommended   = false
}

resource "lvs_real_server" "dns" {
  virtual_server = lvs_virtual_server.dns.name
  address        = "192.0.2.71"
  port           = 53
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
