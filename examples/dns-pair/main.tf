# A VIP that follows a healthy name server on two hosts.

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

module "dns" {
  source = "../modules/dns-pair"

  virtual_router_id = 53
  virtual_address   = "192.0.2.100/24"
  priorities        = { for name, d in var.directors : name => d.priority }
  interface         = var.interface
  unit              = var.unit
  upstream_name     = var.upstream_name
}
