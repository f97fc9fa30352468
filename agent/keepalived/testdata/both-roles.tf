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

# vrrp_instance web (both-roles.d1.conf:2)
resource "lvs_vrrp_instance" "web" {
  name                = "web"
  virtual_router_id   = 45
  interface           = "eth0"
  version             = 2
  virtual_addresses   = ["192.0.2.45/24"]
  unicast_minimum_ttl = 1
  accept_mode         = true
  yield_on            = []
  unicast             = true
  members = {
    d1 = { priority = 150, unicast_address = "192.0.2.3" }
    d2 = { priority = 100, unicast_address = "192.0.2.4" }
  }
}

# virtual_server 192.0.2.45 80 (both-roles.d1.conf:15)
# only the active director has it: keepalived also has it on the backup, which sends some connections back
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "192.0.2.45"
  port              = 80
  scheduler         = "rr"
  forwarding_method = "dr"
  health_check      = { fall = 2, retry_interval = "1s", tcp = {}, require_vip = false }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
  follow            = lvs_vrrp_instance.web.name
}

resource "lvs_real_server" "http" {
  for_each       = toset(["192.0.2.3", "192.0.2.4"])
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
