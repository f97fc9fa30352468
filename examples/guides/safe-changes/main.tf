variable "live" {
  description = "The pool that receives new connections."
  type        = string
  default     = "blue"
  validation {
    condition     = contains(["blue", "green"], var.live)
    error_message = "Use blue or green."
  }
}

locals {
  pool_of = {
    "192.0.2.21:80" = "blue"
    "192.0.2.22:80" = "blue"
    "192.0.2.31:80" = "green"
    "192.0.2.32:80" = "green"
  }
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
  servers        = { for server, pool in local.pool_of : server => { weight = pool == var.live ? 100 : 0 } }
}
