resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth0", sync_id = 51 }
  sysctls         = { expire_nodest_conn = true }
}
