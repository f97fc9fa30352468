resource "lvs_check_script" "own_proxy" {
  name = "own-proxy"
  commands = {
    d1 = ["/etc/lvs-agent/scripts/check-proxy", "192.0.2.11"]
    d2 = ["/etc/lvs-agent/scripts/check-proxy", "192.0.2.12"]
  }
}
