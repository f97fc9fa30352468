# Both directors are real servers. Only the active one load balances.
resource "lvs_vrrp_instance" "mail" {
  name              = "mail"
  virtual_router_id = 53
  interface         = "eth0"
  virtual_addresses = ["192.0.2.103/24"]
  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
  }
}

resource "lvs_virtual_server" "mail" {
  name              = "mail"
  address           = "192.0.2.103"
  port              = 25
  forwarding_method = "dr"
  health_check      = { tcp = {} }
  follow            = lvs_vrrp_instance.mail.name
}

resource "lvs_real_server" "mail" {
  for_each       = toset(["192.0.2.11", "192.0.2.12"]) # d1 and d2
  virtual_server = lvs_virtual_server.mail.name
  address        = each.value
  port           = 25
}
