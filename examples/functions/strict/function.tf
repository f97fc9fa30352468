resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "nat"

  # The provider cannot see the names in YAML. Without strict, a typo such as "pth" would make the check request "/".
  health_check = provider::lvs::strict("lvs_virtual_server.health_check", yamldecode("http: { path: /healthz }"))
}
