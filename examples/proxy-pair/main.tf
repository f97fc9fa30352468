# A VIP that follows a healthy proxy on two hosts.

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

# The module checks the unit and port 80.
resource "lvs_check_script" "https" {
  name = "proxy-https"
  http = { port = 443, path = var.health_path, tls = { verify = false } }
  fall = 2
}

module "proxy" {
  source = "../modules/proxy-pair"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { for name, d in var.directors : name => d.priority }
  interface         = var.interface
  unit              = var.unit
  health_path       = var.health_path
  service_ports     = [80, 443]
  track_scripts     = { (lvs_check_script.https.name) = { weight = -60 } }
}
