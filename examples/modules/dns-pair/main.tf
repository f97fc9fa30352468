# A VIP that follows a healthy name server on the directors.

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

  # Status reports an upstream outage, but this weight is too small to move the VIP. The directors notice a shared outage at
  # different times, so a larger one would move it back and forth.
  track_upstream = { for check in lvs_check_script.upstream : check.name => { weight = -1, proves_service = false } }

  # That weight is intentional, but the caller's own trackers keep their warnings.
  adds_only_upstream = var.upstream_name != null && var.track_scripts == null && var.track_interfaces == null
  meant              = local.adds_only_upstream ? setunion(coalesce(var.meant, []), ["weight_too_small"]) : var.meant

  drain_timeout = var.recommended ? "10s" : null

  # Without preemption, a lower priority does not move the VIP, so the director must yield.
  required_yield_on = var.preempt == false ? ["service"] : null
  yield_on          = var.recommended ? ["service", "network"] : local.required_yield_on
}

# Fails within milliseconds when the name server exits.
resource "lvs_check_script" "unit" {
  name      = "${var.name}-unit"
  unit      = var.unit
  directors = keys(var.priorities)
}

# Fails when the name server hangs. One lost query does not move the VIP.
# The query uses UDP, because clients that wait for a dead upstream server can occupy all TCP slots on the active host.
resource "lvs_check_script" "query" {
  name      = "${var.name}-query"
  dns       = { port = 53, name = var.health_name }
  fall      = 2
  directors = keys(var.priorities)
}

# Fails when the upstream servers do. Its name must sort after that of the query, because the backup probes the VIP with the
# first DNS check.
resource "lvs_check_script" "upstream" {
  count     = var.upstream_name == null ? 0 : 1
  name      = "${var.name}-upstream"
  dns       = { port = 53, name = var.upstream_name }
  interval  = "5s"
  fall      = 2
  directors = keys(var.priorities)
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  service_ports     = var.service_ports
  yield_on          = var.yield_on != null ? var.yield_on : local.yield_on
  drain_timeout     = var.drain_timeout != null ? var.drain_timeout : local.drain_timeout

  # With weights, the VIP stays up even if the checks fail everywhere.
  track_scripts = merge({
    (lvs_check_script.unit.name)  = { weight = local.weight }
    (lvs_check_script.query.name) = { weight = local.weight }
  }, local.track_upstream, local.track_scripts)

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
  meant                  = local.meant
}
