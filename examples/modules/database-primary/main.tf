# A VIP that follows the primary among the databases on the directors.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  port  = coalesce(var.port, { postgresql = 5432, mysql = 3306, redis = 6379 }[var.engine])
  login = { port = local.port, user = var.user, role = var.role, password_wo_version = var.password_version }

  yield_on = var.recommended ? ["service", "network", "superseded"] : null

  # Status reports a database that has never listened on the VIP only for a port that the instance names.
  service_ports = var.recommended ? [tostring(local.port)] : null
}

resource "lvs_check_script" "this" {
  name       = "${var.name}-primary"
  postgresql = var.engine == "postgresql" ? merge(local.login, local.connection, { password_wo = var.password, patroni = local.patroni }) : null
  mysql      = var.engine == "mysql" ? merge(local.login, local.connection, { password_wo = var.password }) : null
  redis      = var.engine == "redis" ? merge(local.login, local.connection, { password_wo = var.password }) : null
  fall       = 3 # a change of role counts immediately
  directors  = keys(var.priorities)
}

resource "lvs_vrrp_instance" "this" {
  name              = var.name
  virtual_router_id = var.virtual_router_id
  interface         = var.interface
  service_ports     = var.service_ports != null ? var.service_ports : local.service_ports
  preempt           = coalesce(var.preempt, false) # a former primary that returns unaware must not take the VIP
  yield_on          = var.yield_on != null ? var.yield_on : local.yield_on
  drain_timeout     = var.recommended ? "0s" : null # resets the clients of a former primary

  # Without a weight, a replica never holds the VIP.
  track_scripts = merge({ (lvs_check_script.this.name) = {} }, local.track_scripts)

  # See common.tf.
  virtual_addresses      = local.instances.this.virtual_addresses
  excluded_addresses     = local.instances.this.excluded_addresses
  members                = local.instances.this.members
  unicast                = local.instances.this.unicast
  unicast_minimum_ttl    = var.unicast_minimum_ttl
  advertisement_interval = var.advertisement_interval
  preempt_delay          = var.preempt_delay
  virtual_mac            = var.virtual_mac
  auth_hmac              = local.auth_hmac
  track_interfaces       = local.track_interfaces
  notify                 = local.notify
  recommended            = var.recommended
  meant                  = var.meant
}
