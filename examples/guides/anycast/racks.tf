locals {
  racks = {
    rack1 = { router = "198.51.100.1", as = 65101, directors = ["d1"] }
    rack2 = { router = "198.51.100.129", as = 65102, directors = ["d2"] }
  }
}

resource "lvs_bgp_peer" "rack" {
  for_each  = local.racks
  name      = each.key
  address   = each.value.router
  remote_as = each.value.as
  local_as  = 65001
  bfd       = {}
  directors = each.value.directors
}

resource "lvs_anycast_address" "web" {
  name      = "web"
  addresses = ["203.0.113.100"]
  peers     = [for peer in lvs_bgp_peer.rack : peer.name]
}
