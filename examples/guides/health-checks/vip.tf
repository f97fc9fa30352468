resource "lvs_virtual_server" "portal" {
  name              = "portal"
  address           = "192.0.2.100"
  port              = 8088
  forwarding_method = "dr"

  health_check = {
    http        = { path = "/healthz" }
    require_vip = true # stricter than the derived probe
  }
}
