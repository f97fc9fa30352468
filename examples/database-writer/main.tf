# The writer of a database cluster behind one address. The directors ask each server whether it is the writer, so that a
# failover of the cluster moves clients, too.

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

  # A director that reaches no real server gives way to one that does.
  track_service_weight = -60

  # A server that has lost the VIP fails the check.
  require_vip = true
}

# A client whose writer has gone hears of it at once, and connects again.
resource "lvs_ipvs_settings" "all" {
  sysctls = { expire_nodest_conn = true }
}
