# A VIP that follows a ready Kubernetes API server on the directors.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  # One failing check ranks a director below all healthy ones.
  weight = max(-253, min(values(var.priorities)...) - max(values(var.priorities)...) - 10)

  # An ordinary request times out after a minute. Watches outlast any drain, and resume after the reset.
  drain_timeout = var.recommended ? "1m" : null

  # Without preemption, a lower priority does not move the VIP, so the director must yield.
  required_yield_on = var.preempt == false ? ["service"] : null
  yield_on          = var.recommended ? ["service", "network"] : local.required_yield_on
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  service_ports     = [var.port]
  yield_on          = var.yield_on != null ? var.yield_on : local.yield_on
  drain_timeout     = var.drain_timeout != null ? var.drain_timeout : local.drain_timeout

  # The first API server needs the VIP to start, so a failing check must only lower the priority.
  track_scripts = merge({ (lvs_check_script.this.name) = { weight = local.weight } }, local.track_scripts)

  # See common.tf.
  virtual_addresses      = local.instances.this.virtual_addresses
  excluded_addresses     = local.instances.this.excluded_addresses
  members                = local.instances.this.members
  unicast                = local.instances.this.unicast
  unicast_minimum_ttl    = var.unicast_minimum_ttl
  advertisement_interval = var.advertisement_interval
  preempt                = var.preempt
  preempt_delay          = var.preempt_delay
  virtual_mac            = var.virtual_mac
  auth_hmac              = local.auth_hmac
  track_interfaces       = local.track_interfaces
  notify                 = local.notify
  recommended            = var.recommended
  meant                  = var.meant
}
