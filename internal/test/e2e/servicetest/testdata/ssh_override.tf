# With this, both releases store the same instance.
resource "lvs_vrrp_instance" "web" {
  accept_mode = true
}
