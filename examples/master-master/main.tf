# An active/active pair: each director is active for one service and backup for the other. Both carry traffic, and
# either can take over both services.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = var.directors
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

module "web" {
  source = "../modules/ha-service"

  name              = "web"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  health_check      = { http = { path = "/" } }
  servers = {
    "192.0.2.21:80" = {}
    "192.0.2.22:80" = {}
  }
}

module "shop" {
  source = "../modules/ha-service"

  name              = "shop"
  virtual_router_id = 52
  virtual_address   = "192.0.2.101/24"
  priorities        = { d1 = 100, d2 = 150 }
  health_check      = { http = { path = "/" } }
  servers = {
    "192.0.2.21:80" = {}
    "192.0.2.22:80" = { weight = 2 }
  }
}
