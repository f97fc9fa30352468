resource "lvs_virtual_server" "echo" {
  recommended = false
}

resource "lvs_vrrp_instance" "web" {
  recommended = false
}
