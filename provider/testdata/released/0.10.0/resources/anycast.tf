resource "lvs_bgp_peer" "router" {
  name                = "router"
  address             = "192.0.2.1"
  remote_as           = 65000
  local_as            = 65001
  bfd                 = { interval = "500ms", multiplier = 4 }
  graceful_restart    = "30s"
  password_wo         = "s3cret"
  password_wo_version = 1
  timeouts            = local.timeouts
}

resource "lvs_anycast_address" "edge" {
  name           = "edge"
  addresses      = ["203.0.113.100"]
  peers          = [lvs_bgp_peer.router.name]
  communities    = ["65001:7"]
  withdraw_delay = "0s"
  track_scripts  = [lvs_check_script.proxy.name]
  notify         = local.notify
  timeouts       = local.timeouts
}
