variable "canary_percent" {
  description = "Share of the new connections that the canary receives."
  type        = number
  default     = 5
}

locals {
  stable = ["192.0.2.21:80", "192.0.2.22:80"]
  canary = "192.0.2.31:80"
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { http = { path = "/healthz" } }
}

resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers = merge(
    { for server in local.stable : server => { weight = 100 - var.canary_percent } },
    { (local.canary) = { weight = var.canary_percent * length(local.stable) } },
  )
}
