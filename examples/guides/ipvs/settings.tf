resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth1", sync_id = 51 }
  sysctls         = { expire_nodest_conn = true } # move clients that reuse their port, such as NFS, off a dead server
}
