resource "lvs_ipvs_settings" "all" {
  sysctls = { ip_nonlocal_bind = true }
}
