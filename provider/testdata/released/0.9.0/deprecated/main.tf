# The state has every attribute that 0.9.0 calls deprecated. This configuration has their replacements.

locals {
  notify = {
    pager = { webhook = { url = "https://hooks.example.com/lvs", secret_wo = "0123456789abcdef01234567", secret_wo_version = 2 } }
  }
}

resource "lvs_vrrp_instance" "web" {
  name                 = "web"
  virtual_router_id    = 51
  interface            = "eth0"
  virtual_addresses    = ["192.0.2.100/24"]
  members              = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  version              = 2
  auth_pass_wo         = "s3cret"
  auth_pass_wo_version = 3
  notify               = local.notify
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  notify            = local.notify
}

resource "lvs_bgp_peer" "router" {
  name      = "router"
  address   = "192.0.2.1"
  remote_as = 65000
  local_as  = 65001
}

resource "lvs_anycast_address" "edge" {
  name      = "edge"
  addresses = ["203.0.113.100"]
  peers     = [lvs_bgp_peer.router.name]
  notify    = local.notify
}

resource "lvs_ipvs_settings" "all" {
  connection_timeouts = { tcp = "1h", tcp_fin = "1m", udp = "2m" }
  timeouts            = { create = "3m", update = "4m", delete = "5m" }
}
