# Real servers whose addresses in Terraform change all the time: keys get other names, and the list grows at its head.

terraform {
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors = {
    d1 = { endpoint = "https://192.0.2.11:8443" }
    d2 = { endpoint = "https://192.0.2.12:8443" }
  }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

resource "lvs_virtual_server" "moved" {
  name              = "moved"
  address           = "192.0.2.100"
  port              = 82
  forwarding_method = "nat"
  recommended       = false # these directors cannot read each other, so they would log that sync is unavailable
}

resource "lvs_real_server" "keyed" {
  for_each       = var.keyed
  virtual_server = lvs_virtual_server.moved.name
  address        = "192.0.2.21"
  port           = each.value
}

resource "lvs_real_server" "listed" {
  count          = length(var.listed)
  virtual_server = lvs_virtual_server.moved.name
  address        = "192.0.2.22"
  port           = var.listed[count.index]
}
