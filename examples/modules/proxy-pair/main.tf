# A VIP that follows a healthy proxy on the directors.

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

  drain_timeout = var.recommended ? "5m" : null

  # Status reports a proxy that has never listened on the VIP only for a port that the instance names.
  service_ports = var.recommended && var.health_port == 80 ? ["80"] : null

  # Without preemption, a lower priority does not move the VIP, so the director must yield.
  required_yield_on = var.preempt == false ? ["service"] : null
  yield_on          = var.recommended ? ["service", "network"] : local.required_yield_on
}

# Fails within milliseconds when the proxy exits.
resource "lvs_check_script" "unit" {
  name      = "${var.name}-unit"
  unit      = var.unit
  directors = keys(var.priorities)
}

# Fails when the proxy hangs. One lost probe does not move the VIP.
resource "lvs_check_script" "http" {
  name      = "${var.name}-http"
  http      = { port = var.health_port, path = var.health_path }
  fall      = 2
  directors = keys(var.priorities)
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  service_ports     = var.service_ports != null ? var.service_ports : local.service_ports
  yield_on          = var.yield_on != null ? var.yield_on : local.yield_on
  drain_timeout     = var.drain_timeout != null ? var.drain_timeout : local.drain_timeout

  # With weights, the VIP stays up even if the checks fail everywhere.
  track_scripts = merge({
    (lvs_check_script.unit.name) = { weight = local.weight }
    (lvs_check_script.http.name) = { weight = local.weight }
  }, local.track_scripts)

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
