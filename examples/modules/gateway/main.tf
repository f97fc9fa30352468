# A gateway whose addresses on several networks fail over together.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

resource "lvs_ipvs_settings" "this" {
  count     = var.settings ? 1 : 0
  directors = keys(var.priorities)
  sysctls   = { ip_forward = true }
}

resource "lvs_vrrp_instance" "this" {
  for_each          = var.networks
  name              = "${var.name}-${each.key}"
  virtual_router_id = each.value.virtual_router_id
  interface         = each.value.interface
  virtual_addresses = [each.value.virtual_address]
  sync_group        = length(var.networks) > 1 ? var.name : null
  members           = { for name, priority in var.priorities : name => { priority = priority } }
  yield_on          = var.recommended ? ["network"] : null

  depends_on = [lvs_ipvs_settings.this] # forward before attracting traffic
}
