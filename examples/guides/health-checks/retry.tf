# A server that refuses connections is removed within 12 seconds instead of 30.
resource "lvs_virtual_server" "search" {
  name              = "search"
  address           = "192.0.2.139"
  port              = 80
  forwarding_method = "dr"
  health_check = {
    interval       = "10s"
    retry_interval = "1s"
    fall           = 3
    http           = { path = "/status", unexpected_match = "maintenance|degraded" }
  }
}
