resource "lvs_check_script" "listener" {
  name    = "proxy-listener"
  command = ["/etc/lvs-agent/scripts/listens-on-vip", "192.0.2.100", "80", "443"]
  fall    = 2
}
