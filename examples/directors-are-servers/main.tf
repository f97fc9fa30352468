# Two machines that are directors and real servers at once: the active one balances connections over
# both by direct routing.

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

# An instance cannot track a service that follows it. Each machine reaches at least its own server.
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
  health_check      = { tcp = {}, require_vip = true }

  # Only the active machine balances. What it sends to the other one is answered there.
  follow = lvs_vrrp_instance.web.name
}

resource "lvs_real_server" "web" {
  for_each       = var.machines
  virtual_server = lvs_virtual_server.web.name
  address        = each.value.address
  port           = var.port
}

# Open connections survive a takeover, too.
resource "lvs_ipvs_settings" "all" {
  connection_sync = {
    interface = var.interface
    follow    = lvs_vrrp_instance.web.name
  }

  # A client that reconnects from the same port, as NFS does, leaves a dead server.
  sysctls = { expire_nodest_conn = true }
}
