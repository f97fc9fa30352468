resource "lvs_vrrp_instance" "uplink" {
  name              = "uplink"
  virtual_router_id = 72
  interface         = "eth0"
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  virtual_addresses = ["192.0.2.172/24"]

  # Responses from the VIP leave through their own gateway.
  virtual_rules  = [{ priority = 100, from = "192.0.2.172/32", table = 50 }]
  virtual_routes = [{ destination = "0.0.0.0/0", via = "192.0.2.254", table = 50 }]
}
