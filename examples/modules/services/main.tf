# Multiple services defined in one map, on the VIPs of one VRRP instance.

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

  # An omitted key is null.
  services = { for name, service in var.services : name => merge({ for key in local.service_keys : key => null }, service) }
  protocol = { for name, service in local.services : name => coalesce(service.protocol, "tcp") }

  # A service without an address uses the first VIP.
  address = { for name, service in local.services : name => coalesce(service.address, split("/", var.virtual_addresses[0])[0]) }
}

resource "lvs_vrrp_instance" "this" {
  name                   = var.name
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  virtual_addresses      = var.virtual_addresses
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  recommended            = var.recommended
  meant                  = local.meant.lvs_vrrp_instance

  unicast = length(var.unicast_addresses) == 0 ? null : true
  members = {
    for name, priority in var.priorities : name => { priority = priority, unicast_address = lookup(var.unicast_addresses, name, null) }
  }

  # Fail over if this director cannot reach any real server of a service.
  track_virtual_servers = local.track_service_weight == 0 ? null : { for service in lvs_virtual_server.this : service.name => { weight = local.track_service_weight } }
}

resource "lvs_virtual_server" "this" {
  for_each          = local.services
  name              = each.key
  address           = local.address[each.key]
  port              = each.value.port
  protocol          = local.protocol[each.key]
  scheduler         = each.value.scheduler
  forwarding_method = var.forwarding_method
  clients           = each.value.clients == null ? null : provider::lvs::strict("lvs_virtual_server.clients", each.value.clients)
  persistence       = each.value.persistence == null ? null : { timeout = each.value.persistence }
  fail_open         = each.value.fail_open == null ? null : provider::lvs::strict("lvs_virtual_server.fail_open", each.value.fail_open)
  follow            = var.follow ? var.name : null
  recommended       = var.recommended
  meant             = local.meant.lvs_virtual_server
  directors         = keys(var.priorities)

  health_check = {
    interval = coalesce(each.value.check_interval, "2s")
    tcp      = local.protocol[each.key] == "tcp" && each.value.http_path == null ? {} : null
    http     = each.value.http_path == null ? null : { path = each.value.http_path }
    udp      = local.protocol[each.key] == "udp" && each.value.http_path == null && var.recommended ? {} : null
    ping     = local.protocol[each.key] == "tcp" ? null : {}

    require_vip = var.require_vip
  }
}

resource "lvs_real_server_group" "this" {
  for_each       = local.services
  virtual_server = lvs_virtual_server.this[each.key].name
  servers        = { for server in toset(each.value.servers) : server => {} }
  meant          = local.meant.lvs_real_server_group
  directors      = lvs_virtual_server.this[each.key].directors
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings && var.sysctls != null ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)
  sysctls   = local.sysctls
}
