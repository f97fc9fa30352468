terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

provider "lvs" {
  endpoint = "http://127.0.0.1:8443" # lvs-agent run --dev
}

# A VIP that follows a healthy proxy needs only these two resources.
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
  track_scripts     = { (lvs_check_script.proxy.name) = { weight = -60 } }
  yield_on          = ["service", "network"] # prefer a host whose proxy and network work
  drain_timeout     = "5m"                   # let open connections finish after a planned move
}

# These three balance another port of the VIP across backends.
resource "lvs_virtual_server" "app" {
  name              = "app"
  address           = "192.0.2.100"
  port              = 8080
  forwarding_method = "nat"
  health_check      = { http = { path = "/healthz" } }
  fail_open         = {} # keep serving if the check fails on every backend
}

resource "lvs_real_server" "app" {
  for_each       = toset(["10.0.0.21", "10.0.0.22"])
  virtual_server = lvs_virtual_server.app.name
  address        = each.value
  port           = 8080
}

resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth0", sync_id = 51 } # open connections survive a failover
  sysctls         = { ip_forward = true, expire_nodest_conn = true }
}
