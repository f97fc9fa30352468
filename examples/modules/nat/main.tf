# A service with NAT forwarding. The directors connect two networks, and the real servers route their responses through
# the active director.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  track_service_weight = coalesce(var.track_service_weight, var.recommended ? -60 : 0)

  networks = {
    for side, network in { outside = var.outside, inside = var.inside } : side => merge(network, {
      interface         = coalesce(try(network.interface, null), side == "outside" ? "eth0" : "eth1")
      unicast_addresses = coalesce(merge({ unicast_addresses = null }, network).unicast_addresses, {}) # try would hide the keys of unknown addresses
    })
  }

  # In OpenTofu, a provider function returns an unknown value for an untyped null.
  strict_health_check = var.health_check == null ? null : provider::lvs::strict("lvs_virtual_server.health_check", var.health_check)
}

# Two VRRP instances in a sync group, so that the VIP and the real servers' gateway fail over together.
resource "lvs_vrrp_instance" "this" {
  for_each               = local.networks
  name                   = "${var.name}-${each.key}"
  virtual_router_id      = each.value.virtual_router_id
  interface              = each.value.interface
  virtual_addresses      = [each.value.virtual_address]
  sync_group             = var.name
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  recommended            = var.recommended
  meant                  = local.meant.lvs_vrrp_instance

  unicast = length(each.value.unicast_addresses) == 0 ? null : true
  members = {
    for name, priority in var.priorities : name => { priority = priority, unicast_address = lookup(each.value.unicast_addresses, name, null) }
  }

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = local.track_service_weight == 0 ? null : { (lvs_virtual_server.this.name) = { weight = local.track_service_weight } }
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)

  # The directors derive forwarding only for responses, but they are also the gateway for the servers' own traffic.
  sysctls = merge({ ip_forward = true, expire_nodest_conn = var.expire_nodest_conn }, local.sysctls)

  # A recommended virtual server syncs its connections over the API.
  connection_sync = var.recommended ? null : { interface = local.networks.inside.interface, sync_id = var.inside.virtual_router_id }
}

resource "lvs_virtual_server" "this" {
  name              = var.name
  address           = split("/", var.outside.virtual_address)[0]
  port              = var.port
  forwarding_method = "nat"
  clients           = var.clients == null ? null : provider::lvs::strict("lvs_virtual_server.clients", var.clients)
  health_check      = local.strict_health_check
  fail_open         = var.fail_open == null ? null : provider::lvs::strict("lvs_virtual_server.fail_open", var.fail_open)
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
