locals {
  timeouts = { create = "3m", update = "4m", delete = "5m" }
  notify = {
    pager = {
      webhook = { url = "https://hooks.example.com/lvs", secret_wo = "0123456789abcdef01234567", secret_wo_version = 2 }
      timeout = "5s"
    }
    chat = {
      webhook = { url_wo = "https://chat.example.com/s3cret", url_wo_version = 1 }
    }
    script = {
      command = ["/etc/lvs-agent/scripts/announce", "AS64500"]
      secret  = { value_wo = "token", value_wo_version = 1 }
    }
  }
}

resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "500ms"
  virtual_addresses      = ["192.0.2.100/24", "192.0.2.101/24"]
  address_options        = { "192.0.2.101/24" = { label = "eth0:1" } }
  excluded_addresses     = [{ address = "2001:db8::100/64" }]
  virtual_routes         = [{ destination = "198.51.100.0/24", via = "192.0.2.1", metric = 10, table = 7 }]
  virtual_rules          = [{ from = "192.0.2.100/32", priority = 900, table = 7 }]
  members                = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  preempt_delay          = "1s"
  garp                   = { delay = "2s", repeat = 3 }
  auth_hmac              = { active_key = 1, keys = { 1 = { secret_wo = "0123456789abcdef0123456789abcdef" } } }
  yield_on               = ["service", "network"]
  track_interfaces       = { eth1 = { weight = -10 } }
  track_scripts          = { (lvs_check_script.proxy.name) = { weight = -60 } }
  track_virtual_servers  = { (lvs_virtual_server.web.name) = { weight = 10 } }
  notify                 = local.notify
  timeouts               = local.timeouts
}

resource "lvs_vrrp_instance" "legacy" {
  name                 = "legacy"
  virtual_router_id    = 52
  interface            = "eth0"
  virtual_addresses    = ["192.0.2.102/24"]
  recommended          = false
  version              = 2
  auth_pass_wo         = "s3cret"
  auth_pass_wo_version = 3
  service_ports        = ["443", "53/udp"]
  drain_timeout        = "10s"
  members = {
    d1 = { priority = 100, unicast_address = "192.0.2.11" }
    d2 = { priority = 150, unicast_address = "192.0.2.12" }
  }
}

resource "lvs_check_script" "proxy" {
  name     = "proxy"
  http     = { port = 8404, path = "/healthz" }
  fall     = 2
  timeouts = local.timeouts
}

resource "lvs_check_script" "gateway" {
  name     = "gateway"
  command  = ["/etc/lvs-agent/scripts/ping-gateway", "192.0.2.1"]
  interval = "2s"
}

resource "lvs_check_script" "primary" {
  name = "primary"
  postgresql = {
    port                = 5432
    user                = "lvs"
    role                = "primary"
    password_wo         = "s3cret"
    password_wo_version = 1
    patroni             = { dcs_endpoints = ["192.0.2.12:2379"] }
  }
}
