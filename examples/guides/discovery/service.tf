resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  scheduler         = "wlc"
  forwarding_method = "dr"
  slow_start        = "10s"
  health_check      = { interval = "5s", timeout = "4s", http = { path = "/" } }
}
