# Name servers behind one VIP. Each UDP query is scheduled separately and leaves no connection entry. A TCP service
# handles large responses.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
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

  # Fail over if this director cannot reach any name server.
  track_virtual_servers = { for service in lvs_virtual_server.this : service.name => { weight = var.track_service_weight } }
}

resource "lvs_virtual_server" "this" {
  for_each          = toset(["udp", "tcp"])
  name              = "${var.name}-${each.key}"
  address           = split("/", var.virtual_address)[0]
  port              = 53
  protocol          = each.key
  scheduler         = var.recommended ? null : "rr" # wlc would send all UDP queries to one server
  forwarding_method = var.forwarding_method
  clients           = var.clients == null ? null : provider::lvs::strict("lvs_virtual_server.clients", var.clients)
  one_packet        = each.key == "udp"
  fail_open         = var.fail_open == null ? null : provider::lvs::strict("lvs_virtual_server.fail_open", var.fail_open)
  follow            = var.follow ? var.name : null
  recommended       = var.recommended
  meant             = local.meant.lvs_virtual_server
  directors         = keys(var.priorities)

  health_check = {
    dns = { name = var.question.name, type = coalesce(try(var.question.type, null), "SOA"), protocol = each.key }

    require_vip = var.require_vip
  }
}

resource "lvs_real_server_group" "this" {
  for_each       = lvs_virtual_server.this
  virtual_server = each.value.name
  servers        = { for address in var.name_servers : "${address}:53" => {} }
  meant          = local.meant.lvs_real_server_group
  directors      = each.value.directors
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings && var.sysctls != null ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)
  sysctls   = local.sysctls
}
