# Two unmodified web servers on another subnet. With source NAT they see the VIP as their client, so their responses
# return to the active director by their usual route.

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

module "web" {
  source = "../modules/source-nat"

  name              = "web"
  priorities        = { for name, d in var.directors : name => d.priority }
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  health_check      = { http = { path = "/" } }
  servers = {
    "198.51.100.21:80" = {}
    "198.51.100.22:80" = {}
  }
}
