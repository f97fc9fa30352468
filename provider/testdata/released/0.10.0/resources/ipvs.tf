resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  scheduler         = "wrr"
  forwarding_method = "dr"
  drain_timeout     = "0s"
  slow_start        = "30s"
  persistence       = { timeout = "10m", prefix_length = 24 }
  quorum            = { weight = 2, hysteresis = 1 }
  sorry_server      = { address = "192.0.2.99", port = 80 }
  clients           = { allow = ["192.0.2.0/24"], rate = { per_second = 50, burst = 100 } }
  notify            = local.notify
  timeouts          = local.timeouts

  health_check = {
    interval = "5s"
    http = {
      path                = "/healthz"
      expected_status     = ["200-299", "301"]
      headers             = { X-Check = "1" }
      headers_wo          = { X-Key = "s3cret" }
      headers_wo_version  = 1
      basic_auth          = { username = "lvs", password_wo = "s3cret", password_wo_version = 1 }
      tls                 = { server_name = "web.example.com" }
      additional_requests = [{ path = "/ready" }]
    }
  }
}

# One server for each other kind of health check.
resource "lvs_real_server" "web" {
  for_each = {
    21 = { tcp = { send = "PING\n", expect = "PONG" } }
    22 = { udp = { port = 7, send = "ping", expect = "pong" } }
    23 = { dns = { port = 53, name = "example.com" } }
    24 = { grpc = { service = "web" } }
    25 = { smtp = { starttls = {} } }
    26 = { ping = {} }
    27 = { mysql = { user = "lvs" } }
    28 = { postgresql = { user = "lvs" } }
    29 = { redis = { role = "primary" } }
    30 = { script = { name = lvs_check_script.gateway.name } }
  }

  virtual_server  = lvs_virtual_server.web.name
  address         = "192.0.2.${each.key}"
  port            = 80
  weight          = 3
  description     = "first rack"
  lower_threshold = 50
  upper_threshold = 100
  health_check    = each.value
  timeouts        = local.timeouts
}

resource "lvs_virtual_server" "edge" {
  name              = "edge"
  address           = lvs_anycast_address.edge.addresses[0]
  port              = 443
  scheduler         = "mh"
  scheduler_flags   = ["mh-fallback", "mh-port"]
  forwarding_method = "tunnel"
  tunnel            = { type = "gue", port = 6080 }
  drain_timeout     = "0s"
  health_check      = { tcp = {} }
  fail_open         = { below_percent = 30 }
}

resource "lvs_real_server_group" "edge" {
  virtual_server = lvs_virtual_server.edge.name
  timeouts       = local.timeouts
  servers = {
    "192.0.2.21:443" = { weight = 2 }
    "192.0.2.22:443" = { backup = true }
    "192.0.2.23:443" = {}
  }
}

resource "lvs_virtual_server" "portal" {
  name              = "portal"
  address           = "192.0.2.101"
  port              = 80
  additional_ports  = ["443", "30000-30100"]
  forwarding_method = "nat"
  source_nat        = {}
  fail_open         = { enabled = false }
  drain_timeout     = "0s"
}

resource "lvs_real_server" "portal" {
  virtual_server = lvs_virtual_server.portal.name
  address        = "192.0.2.21"
  port           = 0
}

resource "lvs_virtual_server" "plain" {
  name              = "plain"
  address           = "192.0.2.102"
  port              = 25
  forwarding_method = "dr"
  recommended       = false
}

resource "lvs_real_server" "plain" {
  virtual_server = lvs_virtual_server.plain.name
  address        = "192.0.2.21"
  port           = 25
}

resource "lvs_ipvs_settings" "all" {
  connection_sync     = { interface = "eth0", sync_id = 51, refresh = "10s" }
  connection_timeouts = { tcp = "1h", tcp_fin = "1m", udp = "2m" }
  sysctls             = { expire_quiescent_template = true, ip_forward = true }
  timeouts            = local.timeouts
}
