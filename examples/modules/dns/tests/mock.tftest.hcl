# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  name_servers      = ["192.0.2.21", "192.0.2.22"]
  question          = { name = "example.com" }
}

run "both_protocols" {
  command = plan

  assert {
    condition     = lvs_virtual_server.this["udp"].one_packet && !lvs_virtual_server.this["tcp"].one_packet
    error_message = "Only the UDP service may use one-packet scheduling."
  }

  assert {
    condition     = lvs_virtual_server.this["tcp"].health_check.dns.protocol == "tcp"
    error_message = "The TCP service must be checked over TCP."
  }

  assert {
    condition     = lvs_real_server_group.this["udp"].servers["192.0.2.21:53"] != null
    error_message = "A name server is missing."
  }
}

run "requires_the_vip" {
  command = plan

  variables {
    require_vip = true
  }

  assert {
    condition     = lvs_virtual_server.this["udp"].health_check.require_vip
    error_message = "The health check must require the VIP."
  }
}

run "recommended" {
  command = plan

  variables {
    recommended = true
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].connection_sync.interface == "eth0" && lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn
    error_message = "Connections must be synchronized, and must leave a failed server."
  }

  assert {
    condition     = lvs_virtual_server.this["udp"].health_check.require_vip
    error_message = "The check must test the VIP."
  }
}
