# A service with unmodified real servers: the directors rewrite the client's source address to the VIP.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  vip  = split("/", var.virtual_address)[0]
  ipv6 = strcontains(local.vip, ":")

  # In OpenTofu, a provider function returns an unknown value for an untyped null.
  strict_health_check = var.health_check == null ? null : provider::lvs::strict("lvs_virtual_server.health_check", var.health_check)
}

resource "lvs_vrrp_instance" "this" {
  name                   = var.name
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  recommended            = var.recommended
  meant                  = local.meant.lvs_vrrp_instance

  unicast = length(var.unicast_addresses) == 0 ? null : true
  members = {
    for name, priority in var.priorities : name => { priority = priority, unicast_address = lookup(var.unicast_addresses, name, null) }
  }

  # VRRP for IPv6 requires a link-local address first.
  virtual_addresses = concat(local.ipv6 ? [format("fe80::%x/64", var.virtual_router_id)] : [], [var.virtual_address])

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = var.track_service_weight == 0 ? null : { (lvs_virtual_server.this.name) = { weight = var.track_service_weight } }
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)

  # A recommended virtual server syncs its connections over the API, and derives expire_nodest_conn.
  connection_sync = var.recommended ? null : { interface = var.interface, sync_id = var.virtual_router_id }

  sysctls = merge({
    ip_forward         = local.ipv6 ? null : true
    ipv6_forward       = local.ipv6 ? true : null
    expire_nodest_conn = var.recommended ? null : true
  }, local.sysctls)
}

resource "lvs_virtual_server" "this" {
  name              = var.name
  address           = local.vip
  port              = var.port
  forwarding_method = "nat"
  clients           = var.clients == null ? null : provider::lvs::strict("lvs_virtual_server.clients", var.clients)
  source_nat        = {}
  health_check      = local.strict_health_check
  fail_open         = var.fail_open == null ? null : provider::lvs::strict("lvs_virtual_server.fail_open", var.fail_open)
  recommended       = var.recommended
  meant             = local.meant.lvs_virtual_server
  directors         = keys(var.priorities)

  depends_on = [lvs_ipvs_settings.this] # enable IP forwarding before the service is created, and keep it until it is destroyed
}

resource "lvs_real_server_group" "this" {
  virtual_server = lvs_virtual_server.this.name
  servers        = { for address, server in var.servers : address => merge({ weight = 1 }, server) }
  meant          = local.meant.lvs_real_server_group
  directors      = lvs_virtual_server.this.directors
}
