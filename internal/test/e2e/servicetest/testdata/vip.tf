# A VIP that uses only attributes which the previous release has.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors = {
    d1 = { endpoint = "https://192.0.2.11:8443" }
    d2 = { endpoint = "https://192.0.2.12:8443" }
  }
  ca_cert_file = "~/.terraform.d/ca.pem"
  token_file   = "~/.terraform.d/token"
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51     # unique on the network
  interface         = "eth0" # as in `ip -brief address` on the directors
  virtual_addresses = ["192.0.2.100/24"]
  members = {
    d1 = { priority = 150 } # the highest priority holds the VIP
    d2 = { priority = 100 }
  }
}
