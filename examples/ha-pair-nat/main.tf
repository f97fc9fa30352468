# A web service with NAT forwarding. The directors connect two networks, and the real servers route their responses
# through the active director.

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
  source = "../modules/nat"

  name         = "web"
  priorities   = { for name, d in var.directors : name => d.priority }
  outside      = { virtual_router_id = 51, virtual_address = "192.0.2.100/24", interface = "eth0" }
  inside       = { virtual_router_id = 52, virtual_address = "10.0.0.1/24", interface = "eth1" }
  health_check = { http = { path = "/" } }
  servers = {
    "10.0.0.21:8080" = {} # NAT rewrites the port, too
    "10.0.0.22:8080" = {}
  }
}
