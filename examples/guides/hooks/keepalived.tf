resource "lvs_vrrp_instance" "gateway" {
  name              = "VI_1"
  virtual_router_id = 52
  interface         = "eth0"
  virtual_addresses = ["192.0.2.101/24"]
  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
  }

  notify = {
    # Called with keepalived's arguments: notify.sh INSTANCE VI_1 MASTER 150.
    keepalived = {
      command = ["/etc/keepalived/notify.sh"]
      style   = "keepalived"
    }
  }
}
