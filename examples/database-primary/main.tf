# A VIP that follows the primary, with an agent on each database host.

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

module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { for name, d in var.directors : name => d.priority }
  engine            = var.engine
  user              = var.engine == "redis" ? null : "lvs"
  password          = var.password
  password_version  = var.password_version
}
