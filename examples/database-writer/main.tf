# A VIP for the writer of a database cluster. Only the writer passes the health check, so clients follow a database
# failover.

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

module "db" {
  source = "../modules/database-writer"

  name              = "db"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { for name, d in var.directors : name => d.priority }
  servers           = ["192.0.2.21:5432", "192.0.2.22:5432"]

  # A server that has lost the VIP fails the check. A fenced service does not test that by default.
  require_vip = true
}
