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

  # Fail over if this director cannot reach any real server.
  track_service_weight = -60

  # A server that has lost the VIP fails the check.
  require_vip = true
}

resource "lvs_ipvs_settings" "all" {
  # Open connections survive a failover of the directors.
  connection_sync = { interface = "eth0", sync_id = 51 }

  # Reset the connections of a former writer once it has failed its check, so that clients reconnect.
  sysctls = { expire_nodest_conn = true }
}
