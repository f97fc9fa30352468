# A highly available web service: an active/backup pair of directors shares a VIP and balances connections across two
# real servers with direct routing.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

provider "lvs" {
  directors    = { for name, d in var.directors : name => { endpoint = d.endpoint } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}

# Optional health check of the director itself. Without a command, no script is tracked.
resource "lvs_check_script" "gateway" {
  count    = var.check_command == null ? 0 : 1
  name     = "gateway"
  command  = var.check_command
  interval = var.check_interval
}

resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = var.virtual_router_id
  interface              = var.interface
  advertisement_interval = var.advertisement_interval
  virtual_addresses      = [var.virtual_address]
  members                = { for name, d in var.directors : name => { priority = d.priority } }

  # The weight exceeds the difference between the priorities, so a failed check causes a failover.
  track_scripts = { for script in lvs_check_script.gateway : script.name => { weight = -60 } }

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = { (lvs_virtual_server.web.name) = { weight = -60 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = split("/", var.virtual_address)[0]
  port              = var.port
  protocol          = "tcp"
  scheduler         = var.scheduler
  forwarding_method = var.forwarding_method

  health_check = {
    interval = var.check_interval
    timeout  = var.check_timeout
    rise     = 1
    fall     = 2
    tcp      = var.health_path == null ? {} : null
    http     = var.health_path == null ? null : { path = var.health_path }

    require_vip = var.forwarding_method == "nat" ? null : var.require_vip
  }
}

resource "lvs_real_server" "web" {
  for_each       = var.real_servers
  virtual_server = lvs_virtual_server.web.name
  address        = each.value.address
  port           = var.port
  weight         = each.value.weight
}
