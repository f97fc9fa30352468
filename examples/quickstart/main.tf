terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

provider "lvs" {
  endpoint = "http://127.0.0.1:8443" # lvs-agent run --dev
}

# These two keep the VIP on a host whose proxy works.
resource "lvs_check_script" "proxy" {
  name = "proxy"
  http = { port = 80, path = "/healthz" }
  fall = 2
}

resource "lvs_vrrp_instance" "vip" {
  name              = "vip"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [80]
  track_scripts     = { (lvs_check_script.proxy.name) = {} }
}

# The rest balances another port across backends.
resource "lvs_virtual_server" "app" {
  name              = "app"
  address           = "192.0.2.100"
  port              = 8080
  forwarding_method = "nat"
  source_nat        = {} # the backends need no changes
  health_check      = { http = { path = "/healthz" } }
}

resource "lvs_real_server" "app" {
  for_each       = toset(["10.0.0.21", "10.0.0.22"])
  virtual_server = lvs_virtual_server.app.name
  address        = each.value
  port           = 8080
}
