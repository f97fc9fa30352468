resource "lvs_virtual_server" "admin" {
  name              = "admin"
  address           = "192.0.2.100"
  port              = 443
  forwarding_method = "dr"
  health_check      = { tcp = {} }

  clients = {
    allow = ["10.0.0.0/8", "198.51.100.7/32"]
    rate  = { per_second = 50, burst = 100 } # optional
  }
}
