# The pair that the cluster is compared with: the same agents, real servers and checks, and one active director.

terraform {
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors = {
    p1 = { endpoint = "https://192.0.2.15:8443" }
    p2 = { endpoint = "https://192.0.2.16:8443" }
  }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

variable "token" { type = string }
variable "ca_cert_file" { type = string }
variable "ports" { type = list(number) }
variable "real_servers" { type = list(string) }

resource "lvs_ipvs_settings" "all" {
  connection_sync = {
    interface = "eth0"
    sync_id   = 52
    refresh   = "10s"
  }
}

# A crash is noticed after three adverts, as by BFD after three packets.
resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "300ms"
  virtual_addresses      = ["192.0.2.100/24"]
  members                = { p1 = { priority = 150 }, p2 = { priority = 100 } }

  # A director that was cut off takes over again when its health checks have passed.
  track_virtual_servers = { for service in lvs_virtual_server.web : service.name => { weight = -30 } }
}

resource "lvs_virtual_server" "web" {
  for_each          = toset([for port in var.ports : tostring(port)])
  name              = "web-${each.key}"
  address           = "192.0.2.100"
  port              = tonumber(each.key)
  scheduler         = "rr"
  forwarding_method = "dr"

  health_check = {
    interval = "1s"
    timeout  = "500ms"
    rise     = 1
    fall     = 2
    tcp      = {}
  }
}

resource "lvs_real_server_group" "web" {
  for_each       = lvs_virtual_server.web
  virtual_server = each.value.name
  servers        = { for address in var.real_servers : "${address}:${each.key}" => {} }
}
