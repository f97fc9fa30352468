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
  virtual_addresses = [var.virtual_address]
  members           = { for name, priority in var.priorities : name => { priority = priority } }
  service_ports     = var.service_ports
  yield_on          = var.recommended ? ["service", "network"] : null
  drain_timeout     = var.drain_timeout != null ? var.drain_timeout : local.drain_timeout

  # With weights, the VIP stays up even if the checks fail everywhere.
  track_scripts = {
    (lvs_check_script.unit.name) = { weight = local.weight }
    (lvs_check_script.http.name) = { weight = local.weight }
  }
}
