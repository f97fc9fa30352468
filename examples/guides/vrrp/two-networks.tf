# Adverts are sent on eth1, and the VIP is on eth0.
resource "lvs_vrrp_instance" "public" {
  name              = "public"
  virtual_router_id = 53
  interface         = "eth1"
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }

  virtual_addresses = ["198.51.100.1/26", "10.0.0.1/24"]
  address_options   = { "198.51.100.1/26" = { interface = "eth0" } }
}
