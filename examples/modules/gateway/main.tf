# A gateway whose addresses on several networks fail over together.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  networks = {
    for name, network in var.networks : name => merge(network, {
      additional_addresses = lookup(var.additional_addresses, name, [])
      interfaces           = lookup(var.interfaces, name, {})
      unicast_addresses    = lookup(var.unicast_addresses, name, {})
    })
  }

  all_addresses = flatten([for network in local.networks : [network.virtual_address, network.additional_addresses]])
  has_ipv6      = anytrue([for address in local.all_addresses : strcontains(address, ":")])

  all_track_scripts = merge(local.track_conntrackd, local.track_scripts)

  yield_on = var.recommended ? ["network"] : null
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings ? 1 : 0
  directors = keys(var.priorities)
  sysctls   = { ip_forward = true, ipv6_forward = local.has_ipv6 ? true : null }
}

resource "lvs_vrrp_instance" "this" {
  for_each          = local.networks
  name              = "${var.name}-${each.key}"
  virtual_router_id = each.value.virtual_router_id
  interface         = each.value.interface
  sync_group        = length(var.networks) > 1 ? var.name : null
  yield_on          = var.yield_on != null ? var.yield_on : local.yield_on

  # The instances change state together, so only the first one runs the hooks.
  notify = each.key == keys(local.networks)[0] ? local.notify : null

  # See common.tf.
  virtual_addresses      = local.instances[each.key].virtual_addresses
  excluded_addresses     = local.instances[each.key].excluded_addresses
  members                = local.instances[each.key].members
  unicast                = local.instances[each.key].unicast
  unicast_minimum_ttl    = var.unicast_minimum_ttl
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  preempt_delay          = var.preempt_delay != null ? var.preempt_delay : local.preempt_delay
  virtual_mac            = var.virtual_mac
  auth_hmac              = local.auth_hmac
  track_interfaces       = local.track_interfaces
  track_scripts          = length(local.all_track_scripts) == 0 ? null : local.all_track_scripts
  recommended            = var.recommended
  meant                  = local.meant

  depends_on = [lvs_ipvs_settings.this] # forward before attracting traffic
}
