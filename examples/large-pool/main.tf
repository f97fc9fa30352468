# Hundreds of real servers in one resource, applied with one request per director. Here, a few hosts each run many
# instances of an application on different ports.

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

locals {
  ports = range(var.first_port, var.first_port + var.ports)
}

resource "lvs_vrrp_instance" "outside" {
  name              = "outside"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  sync_group        = "app"
  members           = { for name, d in var.directors : name => { priority = d.priority } }

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = { (lvs_virtual_server.app.name) = { weight = -60 } }
}

resource "lvs_vrrp_instance" "inside" {
  name              = "inside"
  virtual_router_id = 52
  interface         = "eth1"
  virtual_addresses = ["10.0.0.1/24"]
  sync_group        = "app"
  members           = { for name, d in var.directors : name => { priority = d.priority } }
}

resource "lvs_virtual_server" "app" {
  name              = "app"
  address           = "192.0.2.100"
  port              = 80
  scheduler         = "rr"
  forwarding_method = "nat"
  quorum            = { weight = length(local.ports) } # the servers of one host are enough
  health_check      = { interval = "10s", timeout = "2s", fall = 2, tcp = {} }

  # With a quorum, the service does not fail open by default.
  fail_open = {}
}

resource "lvs_real_server_group" "app" {
  virtual_server = lvs_virtual_server.app.name
  servers = {
    for server in setproduct(var.machines, local.ports) : "${server[0]}:${server[1]}" => {}
  }
}
