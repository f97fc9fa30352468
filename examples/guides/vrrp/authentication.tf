variable "vrrp_key" {
  description = "Generate it once with: openssl rand -hex 32"
  type        = string
  sensitive   = true
  ephemeral   = true
}

resource "lvs_vrrp_instance" "authenticated" {
  name              = "authenticated"
  virtual_router_id = 71
  interface         = "eth0"
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  virtual_addresses = ["192.0.2.171/24"]

  auth_hmac = {
    keys       = { 1 = { secret_wo = "hex:${var.vrrp_key}" } }
    active_key = 1
  }
}
