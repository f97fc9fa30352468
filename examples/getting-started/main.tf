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

# Fails as soon as the proxy exits.
resource "lvs_check_script" "unit" {
  name = "proxy-unit"
  unit = "nginx.service" # or "haproxy.service"
}

# These two fail if the proxy hangs, or stops serving one port.
resource "lvs_check_script" "http" {
  name = "proxy-http"
  http = { port = 80, path = "/healthz" }
  fall = 2
}

resource "lvs_check_script" "https" {
  name = "proxy-https"
  http = { port = 443, path = "/healthz", tls = { verify = false } }
  fall = 2
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51 # unique on the network
  interface         = var.interface
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [80, 443] # which the backup probes on the VIP
  members = {
    d1 = { priority = 150 } # the highest priority holds the VIP
    d2 = { priority = 100 }
  }
  track_scripts = {
    (lvs_check_script.unit.name)  = {}
    (lvs_check_script.http.name)  = {}
    (lvs_check_script.https.name) = {}
  }
}
