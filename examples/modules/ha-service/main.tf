# A highly available service: a VIP that fails over between directors, a virtual server, and its real servers.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  # In OpenTofu, a provider function returns an unknown value for an untyped null.
  strict_health_check = var.health_check == null ? null : provider::lvs::strict("lvs_virtual_server.health_check", var.health_check)
}

resource "lvs_vrrp_instance" "this" {
  name                   = var.name
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  virtual_addresses      = [var.virtual_address]
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  recommended            = var.recommended
  meant                  = local.meant.lvs_vrrp_instance

  unicast = length(var.unicast_addresses) == 0 ? null : true
  members = {
    for name, priority in var.priorities : name => { priority = priority, unicast_address = lookup(var.unicast_addresses, name, null) }
  }

  # Fail over if this director reaches too few real servers.
  track_virtual_servers = var.track_service_weight == 0 ? null : { (lvs_virtual_server.this.name) = { weight = var.track_service_weight } }
}

resource "lvs_virtual_server" "this" {
  name              = var.name
  address           = split("/", var.virtual_address)[0]
  port              = var.port
  protocol          = var.protocol
  scheduler         = var.scheduler
  forwarding_method = var.forwarding_method
  clients           = var.clients == null ? null : provider::lvs::strict("lvs_virtual_server.clients", var.clients)
  health_check      = local.strict_health_check
  fail_open         = var.fail_open == null ? null : provider::lvs::strict("lvs_virtual_server.fail_open", var.fail_open)
  drain_timeout     = var.drain_timeout
  persistence       = var.persistence == null ? null : provider::lvs::strict("lvs_virtual_server.persistence", var.persistence)
  quorum            = var.quorum == null ? null : provider::lvs::strict("lvs_virtual_server.quorum", var.quorum)
  sorry_server      = var.sorry_server == null ? null : provider::lvs::strict("lvs_virtual_server.sorry_server", var.sorry_server)
  follow            = var.follow ? var.name : null
  recommended       = var.recommended
  meant             = local.meant.lvs_virtual_server
  directors         = keys(var.priorities)
}

resource "lvs_real_server_group" "this" {
  virtual_server = lvs_virtual_server.this.name
  servers        = { for address, server in var.servers : address => merge({ weight = 1 }, server) }
  meant          = local.meant.lvs_real_server_group
  directors      = lvs_virtual_server.this.directors
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings && var.sysctls != null ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)
  sysctls   = local.sysctls
}
