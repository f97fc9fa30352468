# A VIP for the writer of a database cluster. Only the writer passes the health check. When the cluster promotes another
# server, connections go to the new writer.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  recommended = coalesce(var.recommended, true)

  # The fence needs expire_nodest_conn. In 0.9.0, an explicit recommended = true set it in lvs_ipvs_settings, which Terraform could
  # destroy before the virtual server derives it. Other configurations may have their own lvs_ipvs_settings.
  keeps_expiry = var.recommended == true

  # It also implied require_vip, which no derived probe replaces in a fenced service.
  keeps_vip_check = var.recommended == true && var.forwarding_method != "nat"

  writer_check = {
    path   = coalesce(try(var.writer_check.path, null), "/primary")
    port   = coalesce(try(var.writer_check.port, null), 8008)
    script = try(var.writer_check.script, null)
  }

  uses_http            = var.engine == null && local.writer_check.script == null
  track_service_weight = coalesce(var.track_service_weight, local.recommended ? -60 : 0)
}

resource "lvs_vrrp_instance" "this" {
  name                   = var.name
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  virtual_addresses      = [var.virtual_address]
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  recommended            = local.recommended
  meant                  = local.meant.lvs_vrrp_instance

  unicast = length(var.unicast_addresses) == 0 ? null : true
  members = {
    for name, priority in var.priorities : name => { priority = priority, unicast_address = lookup(var.unicast_addresses, name, null) }
  }

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = local.track_service_weight == 0 ? null : { (lvs_virtual_server.this.name) = { weight = local.track_service_weight } }
}

resource "lvs_virtual_server" "this" {
  name              = var.name
  address           = split("/", var.virtual_address)[0]
  port              = var.port
  scheduler         = "fo" # if two servers claim to be the writer, the one with the higher weight gets all connections
  forwarding_method = var.forwarding_method
  on_failure        = "remove" # a former writer receives no more packets, even on established connections
  drain_timeout     = "0s"
  follow            = var.follow ? var.name : null
  recommended       = local.recommended
  meant             = local.meant.lvs_virtual_server
  directors         = keys(var.priorities)

  health_check = {
    interval = "1s"
    timeout  = "500ms"
    fall     = 2
    http     = local.uses_http ? { path = local.writer_check.path, port = local.writer_check.port, tls = local.tls } : null
    script   = local.writer_check.script == null ? null : { name = local.writer_check.script }

    postgresql = var.engine == "postgresql" ? local.login : null
    mysql      = var.engine == "mysql" ? local.login : null
    redis      = var.engine == "redis" ? local.login : null

    require_vip = var.require_vip != null ? var.require_vip : local.keeps_vip_check ? true : null
  }
}

resource "lvs_real_server_group" "this" {
  virtual_server = lvs_virtual_server.this.name
  meant          = local.meant.lvs_real_server_group
  directors      = lvs_virtual_server.this.directors
  servers        = { for i, server in var.servers : server => { weight = length(var.servers) - i } }
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings && (local.keeps_expiry || var.sysctls != null) ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)
  sysctls   = merge({ expire_nodest_conn = local.keeps_expiry ? true : null }, local.sysctls)
}
