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

  # Adverts have one family, so IPv6 VIPs move with the IPv4 ones if there are both.
  ipv4_vips     = [for vip in var.virtual_addresses : vip if !strcontains(vip, ":")]
  ipv6_vips     = [for vip in var.virtual_addresses : vip if strcontains(vip, ":")]
  is_dual_stack = length(local.ipv4_vips) > 0 && length(local.ipv6_vips) > 0

  # A service without an address uses the first VIP that clients can reach.
  first_vip = try([for vip in var.virtual_addresses : split("/", vip)[0] if !startswith(lower(vip), "fe80:")][0], null)

  # The servers of several ports have port 0, so their check needs that of the service.
  check_port = { for name, service in local.services : name => service.additional_ports == null ? null : service.port }

  default_check = {
    for name, service in local.services : name => {
      interval = coalesce(service.check_interval, "2s")
      tcp      = local.protocol[name] == "tcp" && service.http_path == null ? { port = local.check_port[name] } : null
      http     = service.http_path == null ? null : { path = service.http_path, port = local.check_port[name] }
      udp      = local.protocol[name] == "udp" && service.http_path == null && var.recommended ? { port = local.check_port[name] } : null
      ping     = local.protocol[name] == "tcp" ? null : {}
    }
  }

  # strict rejects a misspelled key, which Terraform would drop. persistence may also be only a timeout.
  nested = {
    for name, service in local.services : name => {
      for key, value in merge(service, {
        health_check = merge({ require_vip = var.require_vip }, [local.default_check[name], service.health_check][service.health_check == null ? 0 : 1])
        persistence  = service.persistence == null ? null : try({ timeout = tostring(service.persistence) }, service.persistence)
      }) : key => value == null ? null : provider::lvs::strict("lvs_virtual_server.${key}", value) if contains(local.nested_keys, key)
    }
  }
}

resource "lvs_vrrp_instance" "this" {
  name                   = var.name
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  virtual_addresses      = local.is_dual_stack ? local.ipv4_vips : var.virtual_addresses
  excluded_addresses     = local.is_dual_stack ? [for vip in local.ipv6_vips : { address = vip }] : null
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
  address           = each.value.address == null && each.value.firewall_mark == null ? local.first_vip : each.value.address
  protocol          = local.protocol[each.key]
  forwarding_method = coalesce(each.value.forwarding_method, var.forwarding_method)
  follow            = each.value.follow == null && var.follow ? var.name : each.value.follow
  recommended       = coalesce(each.value.recommended, var.recommended)
  meant             = each.value.meant == null ? local.meant.lvs_virtual_server : setunion(local.codes.lvs_virtual_server, each.value.meant)
  directors         = each.value.directors == null ? keys(var.priorities) : tolist(each.value.directors)

  additional_ports = each.value.additional_ports
  drain_timeout    = each.value.drain_timeout
  family           = each.value.family
  firewall_mark    = each.value.firewall_mark
  initial_state    = each.value.initial_state
  on_failure       = each.value.on_failure
  one_packet       = each.value.one_packet
  port             = each.value.port
  scheduler        = each.value.scheduler
  scheduler_flags  = each.value.scheduler_flags
  slow_start       = each.value.slow_start

  clients      = local.nested[each.key].clients
  fail_open    = local.nested[each.key].fail_open
  health_check = local.nested[each.key].health_check
  notify       = local.nested[each.key].notify
  persistence  = local.nested[each.key].persistence
  quorum       = local.nested[each.key].quorum
  sorry_server = local.nested[each.key].sorry_server
  source_nat   = local.nested[each.key].source_nat
  timeouts     = local.nested[each.key].timeouts
  tunnel       = local.nested[each.key].tunnel
}

resource "lvs_real_server_group" "this" {
  for_each       = local.services
  virtual_server = lvs_virtual_server.this[each.key].name
  meant          = local.meant.lvs_real_server_group
  directors      = lvs_virtual_server.this[each.key].directors

  # servers is a list of addresses, or a map with their settings.
  servers = provider::lvs::strict("lvs_real_server_group.servers", {
    for address, server in try({ for address in toset(each.value.servers) : address => {} }, each.value.servers) : address => merge({ weight = 1 }, server)
  })
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings && var.sysctls != null ? 1 : 0
  meant     = local.meant.lvs_ipvs_settings
  directors = keys(var.priorities)
  sysctls   = local.sysctls
}
