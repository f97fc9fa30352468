locals {
  families = {
    web  = { vip = "192.0.2.100", servers = ["192.0.2.21:0", "192.0.2.22:0"] }
    web6 = { vip = "2001:db8::100", servers = ["[2001:db8::21]:0", "[2001:db8::22]:0"] }
  }
}

resource "lvs_vrrp_instance" "web" {
  name               = "web"
  virtual_router_id  = 51
  interface          = "eth0"
  virtual_addresses  = ["${local.families.web.vip}/24"]
  excluded_addresses = [{ address = "${local.families.web6.vip}/64" }]
  members            = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}

resource "lvs_virtual_server" "web" {
  for_each          = local.families
  name              = each.key
  address           = each.value.vip
  port              = 80
  additional_ports  = [443]
  forwarding_method = "dr"
  health_check      = { http = { port = 80, path = "/healthz" } }
}

resource "lvs_real_server_group" "web" {
  for_each       = local.families
  virtual_server = lvs_virtual_server.web[each.key].name
  servers        = { for server in each.value.servers : server => {} }
}
