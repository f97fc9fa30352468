locals {
  usual = { interval = "5s", http = { path = "/healthz", port = 8080 } }
}

resource "lvs_virtual_server" "intranet" {
  name              = "intranet"
  address           = "192.0.2.103"
  port              = 80
  forwarding_method = "dr"

  # Keep the shared check's port, and override its path.
  health_check = merge(local.usual, { http = merge(local.usual.http, { path = "/ready" }) })
}
