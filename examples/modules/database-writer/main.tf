# The writer of a database cluster behind one address. The check asks each server whether it is the writer, so only that
# one is up. When the cluster makes another server the writer, connections go there.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  virtual_addresses = [var.virtual_address]
  members           = { for name, priority in var.priorities : name => { priority = priority } }

  # A director that reaches no real server gives way to one that does.
  track_virtual_servers = var.track_service_weight == 0 ? null : { (lvs_virtual_server.this.name) = { weight = var.track_service_weight } }
}

resource "lvs_virtual_server" "this" {
  name              = var.name
  address           = split("/", var.virtual_address)[0]
  port              = var.port
  scheduler         = "fo" # everything goes to the one with the highest weight, if two say that they are the writer
  forwarding_method = var.forwarding_method
  on_failure        = "remove" # whoever is no longer the writer gets no more packets, of open connections either
  drain_timeout     = "0s"
  directors         = keys(var.priorities)

  health_check = {
    interval = "1s"
    timeout  = "500ms"
    fall     = 2
    http     = var.writer_check.script == null ? { path = var.writer_check.path, port = var.writer_check.port } : null
    script   = var.writer_check.script == null ? null : { name = var.writer_check.script }

    require_vip = var.require_vip
  }
}

resource "lvs_real_server_group" "this" {
  virtual_server = lvs_virtual_server.this.name
  directors      = lvs_virtual_server.this.directors
  servers        = { for i, server in var.servers : server => { weight = length(var.servers) - i } }
}
