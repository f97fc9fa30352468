# DNS load balancing. Each UDP query is scheduled separately and leaves no connection entry.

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
  source = "../modules/dns"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { for name, d in var.directors : name => d.priority }
  name_servers      = ["192.0.2.21", "192.0.2.22"]
  question          = { name = "example.com" }
}
