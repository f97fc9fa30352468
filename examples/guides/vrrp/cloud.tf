variable "cloud_token" {
  type      = string
  ephemeral = true # never stored in the plan or state
}

# A cloud floating IP is routed to one host. The hook reassigns it to the active director.
resource "lvs_vrrp_instance" "cloud" {
  name              = "cloud"
  virtual_router_id = 52
  interface         = "eth0"
  virtual_addresses = []
  unicast           = true
  members = {
    d1 = { priority = 150, unicast_address = "192.0.2.11" }
    d2 = { priority = 100, unicast_address = "192.0.2.12" }
  }

  notify = {
    move = {
      command = ["/etc/lvs-agent/scripts/move-address", "198.51.100.7"]
      states  = ["active"]
      timeout = "2m" # some providers need a minute
      retry   = true
      repeat  = "5m"
      secret  = { value_wo = var.cloud_token, value_wo_version = 1 } # in LVS_SECRET
    }
  }
}
