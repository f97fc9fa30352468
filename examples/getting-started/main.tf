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

variable "interface" {
  description = "The directors' network interface, as in `ip -brief address`"
}

resource "lvs_check_script" "nginx" {
  name = "nginx"
  unit = "nginx.service"
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51 # unique on the network
  interface         = var.interface
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [80] # which the backup probes on the VIP
  track_scripts     = { (lvs_check_script.nginx.name) = { weight = -60 } }
  yield_on          = ["service", "network"] # prefer a host whose nginx and network work
  drain_timeout     = "5m"                   # let open connections finish after a planned move
  members = {
    d1 = { priority = 150 } # the highest priority holds the VIP
    d2 = { priority = 100 }
  }
}
