# A stand-in for a host whose address is known only after apply.
resource "terraform_data" "machine" {
  input = "192.0.2.21"
}

resource "lvs_real_server" "shop" {
  for_each       = { rs1 = terraform_data.machine.output } # static key, unknown value
  virtual_server = lvs_virtual_server.shop.name
  address        = each.value
  port           = 80
}
