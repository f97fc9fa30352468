# A service for each kind of health check, and a tracker for each kind of check script that needs no systemd.
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

variable "token" { type = string }
variable "ca_cert_file" { type = string }
variable "scripts" { type = string }

variable "tracks_shared_script" {
  type    = bool
  default = false
}

provider "lvs" {
  token        = var.token
  ca_cert_file = var.ca_cert_file
  directors = {
    d1 = { endpoint = "https://192.0.2.11:8443" }
    d2 = { endpoint = "https://192.0.2.12:8443" }
  }
}

locals {
  login = { user = "monitor", password_wo = "secret", password_wo_version = 1 }

  services = {
    tcp        = { port = 8080, check = { tcp = {} } }
    http       = { port = 80, check = { http = { path = "/healthz" }, require_vip = true } }
    https      = { port = 443, check = { http = { path = "/healthz", tls = { verify = false } } } }
    dns        = { port = 53, check = { dns = { name = "web.test", type = "A" } }, protocol = "udp" }
    grpc       = { port = 8081, check = { grpc = { service = "shop" } } }
    smtp       = { port = 25, check = { smtp = {} } }
    udp        = { port = 7, check = { udp = { send = "hello", expect = "hello" } }, protocol = "udp" }
    ping       = { port = 465, check = { ping = {} } }
    postgresql = { port = 5432, check = { postgresql = merge(local.login, { database = "shop" }) } }
    mysql      = { port = 3306, check = { mysql = local.login } }
    redis      = { port = 6379, check = { redis = local.login } }

    placeholders = { port = 9000, check = { script = { name = lvs_check_script.placeholders.name } } }
    variables    = { port = 9001, check = { script = { name = lvs_check_script.variables.name } } }
    inline       = { port = 9002, check = { script = { name = lvs_check_script.inline.name } } }
    shared       = { port = 9003, check = { script = { name = lvs_check_script.shared.name } } }
  }
}

resource "lvs_check_script" "placeholders" {
  name    = "placeholders"
  command = ["${var.scripts}/arguments", "$${address}", "$${port}"]
}

resource "lvs_check_script" "variables" {
  name    = "variables"
  command = ["${var.scripts}/variables"]
}

resource "lvs_check_script" "inline" {
  name    = "inline"
  content = "#!/bin/sh\n[ \"$LVS_SERVER_PORT\" = 9002 ]\n"
}

resource "lvs_check_script" "shared" {
  name     = "shared"
  content  = "#!/bin/sh\nsleep 0.5\n"
  interval = "10s"
}

resource "lvs_check_script" "process" {
  name    = "process"
  process = "lvs-agent"
}

resource "lvs_check_script" "file" {
  name = "file"
  file = "${var.scripts}/maintenance"
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  interface         = "eth0"
  virtual_router_id = 51
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }

  track_scripts = merge(
    { (lvs_check_script.process.name) = { weight = -60 }, (lvs_check_script.file.name) = { weight = -60 } },
    var.tracks_shared_script ? { (lvs_check_script.shared.name) = { weight = 0 } } : {},
  )
}

resource "lvs_ipvs_settings" "all" {
  sysctls         = { expire_nodest_conn = true }
  connection_sync = { interface = "eth0", sync_id = 51 }
}

resource "lvs_virtual_server" "all" {
  for_each          = local.services
  name              = each.key
  address           = "192.0.2.100"
  port              = each.value.port
  protocol          = try(each.value.protocol, "tcp")
  forwarding_method = "dr"
  health_check      = merge({ interval = "10s", timeout = "8s" }, each.value.check)
  fail_open         = {}
  depends_on        = [lvs_vrrp_instance.web, lvs_ipvs_settings.all]
}

resource "lvs_real_server" "all" {
  for_each       = local.services
  virtual_server = lvs_virtual_server.all[each.key].name
  address        = "192.0.2.21"
  port           = each.value.port
}
