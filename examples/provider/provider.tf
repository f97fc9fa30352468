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

resource "lvs_check_script" "haproxy" {
  name = "haproxy"
  unit = "haproxy.service"
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51 # unique on the network
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [80]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_scripts     = { (lvs_check_script.haproxy.name) = { weight = -60 } }
  yield_on          = ["service", "network"]
  drain_timeout     = "5m"
}
