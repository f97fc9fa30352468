resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth1", sync_id = 51 }
}
