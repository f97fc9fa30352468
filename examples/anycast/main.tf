# A web service on an anycast VIP that three directors serve at the same time. Each director advertises the VIP with BGP,
# and the router distributes connections across them (ECMP).

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = { for name, endpoint in var.directors : name => { endpoint = endpoint } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

# Connection sync. A director that joins learns every connection that carries traffic within 15 seconds.
resource "lvs_ipvs_settings" "all" {
  connection_sync = {
    interface = var.interface
    sync_id   = 51
    refresh   = "10s"
  }
}

resource "lvs_bgp_peer" "router" {
  name             = "router"
  address          = var.router.address
  remote_as        = var.router.as
  local_as         = var.local_as
  bfd              = { interval = var.bfd_interval }
  graceful_restart = "30s"
}

resource "lvs_anycast_address" "web" {
  name      = "web"
  addresses = [var.address]
  peers     = [lvs_bgp_peer.router.name]
}

# With mh, every director sends a given client to the same real server.
resource "lvs_virtual_server" "web" {
  for_each          = toset([for port in var.ports : tostring(port)])
  name              = "web-${each.key}"
  address           = lvs_anycast_address.web.addresses[0]
  port              = tonumber(each.key)
  scheduler         = "mh"
  scheduler_flags   = ["mh-fallback", "mh-port"]
  forwarding_method = "dr"

  health_check = {
    interval = "1s"
    timeout  = "500ms"
    rise     = 1
    fall     = 2
    tcp      = {}
  }

  # With anycast, the service does not fail open by default.
  fail_open = {}
}

resource "lvs_real_server_group" "web" {
  for_each       = lvs_virtual_server.web
  virtual_server = each.value.name
  servers        = { for address in var.real_servers : "${address}:${each.key}" => {} }
}
