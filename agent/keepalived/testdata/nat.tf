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

# vrrp_instance outside (nat.d1.conf:9)
resource "lvs_vrrp_instance" "outside" {
  name              = "outside"
  virtual_router_id = 31
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.31/24", "192.0.2.32/24"]
  accept_mode       = true
  virtual_routes = [
    { destination = "203.0.113.0/24", via = "192.0.2.1", interface = "eth0", metric = 20 },
  ]
  sync_group           = "gateway"
  yield_on             = []
  auth_pass_wo         = var.auth_pass
  auth_pass_wo_version = 1
  members              = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  depends_on           = [lvs_real_server.http]
}

# vrrp_instance inside (nat.d1.conf:26)
resource "lvs_vrrp_instance" "inside" {
  name              = "inside"
  virtual_router_id = 32
  interface         = "eth1"
  version           = 2
  virtual_addresses = ["198.51.100.1/24"]
  sync_group        = "gateway"
  yield_on          = []
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

# virtual_server 192.0.2.31 80 (nat.d1.conf:35)
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "192.0.2.31"
  port              = 80
  forwarding_method = "nat"
  persistence       = {}
  health_check      = { fall = 2, retry_interval = "1s", http = { expected_status = ["200"] } }
  initial_state     = "up"
  on_failure        = "remove"
  quorum            = { weight = 2 }
  sorry_server      = { address = "198.51.100.29", port = 80 }
}

resource "lvs_real_server" "http" {
  for_each       = { "198.51.100.21" = 1, "198.51.100.22" = 2 }
  virtual_server = lvs_virtual_server.http.name
  address        = each.key
  port           = 8080
  weight         = each.value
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

variable "auth_pass" {
  description = "auth_pass in nat.d1.conf:15."
  type        = string
  sensitive   = true
  ephemeral   = true
}
