resource "lvs_virtual_server" "catalog" {
  name              = "catalog"
  address           = "192.0.2.120"
  port              = 80
  forwarding_method = "dr"
  health_check      = { http = { path = "/health" } }
  fail_open         = { below_percent = 30 }
}

resource "lvs_real_server_group" "catalog" {
  virtual_server = lvs_virtual_server.catalog.name
  servers = {
    "192.0.2.21:80" = {}
    "192.0.2.22:80" = {}
    "192.0.2.23:80" = {}
    "192.0.2.24:80" = {}
    "192.0.2.31:80" = { backup = true }
  }
}
