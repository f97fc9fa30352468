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
}

resource "lvs_check_script" "this" {
  name      = "${var.name}-readyz"
  http      = { port = var.port, path = "/readyz", tls = { verify = false } } # the probe stays on loopback
  fall      = 2
  directors = keys(var.priorities)
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  virtual_addresses = [var.virtual_address]
  members           = { for name, priority in var.priorities : name => { priority = priority } }
  service_ports     = [var.port]
  yield_on          = var.recommended ? ["service", "network"] : null
  drain_timeout     = var.drain_timeout != null ? var.drain_timeout : local.drain_timeout

  # The first API server needs the VIP to start, so a failing check must only lower the priority.
  track_scripts = { (lvs_check_script.this.name) = { weight = local.weight } }
}
