# Query the zone over UDP, and check that the TCP port is open. ping distinguishes a dead host from a dead service.
resource "lvs_virtual_server" "names" {
  name              = "names"
  address           = "192.0.2.111"
  port              = 53
  protocol          = "udp"
  forwarding_method = "dr"
  one_packet        = true
  health_check = {
    dns  = { name = "example.com", type = "MX", expected_answers = ["10 mail.example.com"] }
    tcp  = {}
    ping = {}
  }
}
