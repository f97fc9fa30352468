variable "priorities" {
  type    = map(number)
  default = { d1 = 150, d2 = 100, d3 = null } # d3 is not a member
}

resource "lvs_vrrp_instance" "shop" {
  name              = "shop"
  virtual_router_id = 54
  interface         = "eth0"
  virtual_addresses = ["192.0.2.101/24"]
  members           = { for name, priority in var.priorities : name => { priority = priority } if priority != null }
}
