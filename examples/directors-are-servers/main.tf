# Two hosts that are both directors and real servers. The active director balances connections across both hosts with
# direct routing.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = { for name, m in var.machines : name => { endpoint = "https://${m.address}:8443" } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = var.interface
  virtual_addresses = [var.virtual_address]
  members           = { for name, m in var.machines : name => { priority = m.priority } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = split("/", var.virtual_address)[0]
  port              = var.port
  scheduler         = "rr"
  forwarding_method = "dr"
  health_check      = { tcp = {} }
}

resource "lvs_real_server" "web" {
  for_each       = var.machines
  virtual_server = lvs_virtual_server.web.name
  address        = each.value.address
  port           = var.port
}

# Lets programs on the active director, such as a kubelet, reach both servers.
resource "lvs_ipvs_settings" "all" {
  sysctls = { accept_local = true }
}
