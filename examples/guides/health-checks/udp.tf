# NTP: send a version 3 client request, and match the first byte of the response. The firewall mark lets a policy
# rule route the checks over the management network.
resource "lvs_virtual_server" "time" {
  name              = "time"
  address           = "192.0.2.114"
  port              = 123
  protocol          = "udp"
  forwarding_method = "dr"
  one_packet        = true
  health_check = {
    firewall_mark = 7
    udp           = { send_hex = "1b${join("", [for _ in range(47) : "00"])}", expect_hex = "1c" }
  }
}

# Without this sysctl, UDP clients stay on a removed server for minutes. It is not derived here, because database.tf
# removes failed TCP servers.
resource "lvs_ipvs_settings" "all" {
  sysctls = { expire_nodest_conn = true }
}

# Syslog servers never respond, so only an ICMP error reveals a closed port.
resource "lvs_virtual_server" "logs" {
  name              = "logs"
  address           = "192.0.2.115"
  port              = 514
  protocol          = "udp"
  forwarding_method = "dr"
  health_check      = { udp = {}, ping = {} }
}
