# Fails on a director after: echo 1 >/etc/lvs-agent/maintenance
resource "lvs_check_script" "maintenance" {
  name = "maintenance"
  file = "/etc/lvs-agent/maintenance"
}
