variable "health_path" {
  type    = string
  default = null
}

resource "lvs_virtual_server" "shop" {
  name              = "shop"
  address           = "192.0.2.101"
  port              = 80
  forwarding_method = "dr"

  # One conditional per attribute. null omits the attribute.
  health_check = {
    tcp  = var.health_path == null ? {} : null
    http = var.health_path == null ? null : { path = var.health_path }
  }
}
