resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "nat"

  # A typo such as "pth" is an error. Without strict, Terraform would drop it and the check would request "/".
  health_check = provider::lvs::strict("lvs_virtual_server.health_check", {
    http = { path = "/healthz" }
  })
}
