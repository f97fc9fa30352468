# Two routers that share a gateway address on each of their networks.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = { for name, d in var.directors : name => { endpoint = d.endpoint } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

module "gateway" {
  source = "../modules/gateway"

  priorities = { for name, d in var.directors : name => d.priority }
  networks = {
    outside = { interface = "eth0", virtual_router_id = 51, virtual_address = "192.0.2.100/24" }
    inside  = { interface = "eth1", virtual_router_id = 52, virtual_address = "10.0.0.1/24" }
  }
  conntrackd = var.conntrackd
}
