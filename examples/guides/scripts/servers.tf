resource "lvs_check_script" "ldap" {
  name    = "ldap"
  command = ["/etc/lvs-agent/scripts/check-ldap", "-H", "$${address}", "-p", "$${port}", "-b", "dc=example"]
}

resource "lvs_virtual_server" "ldap" {
  name              = "ldap"
  address           = "192.0.2.100"
  port              = 389
  forwarding_method = "dr"
  health_check = {
    interval = "5s"
    script   = { name = lvs_check_script.ldap.name }
  }

  # With a script, the service does not fail open by default.
  fail_open = {}
}
