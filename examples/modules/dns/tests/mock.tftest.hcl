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

  assert {
    condition     = lvs_vrrp_instance.this.recommended && lvs_virtual_server.this["udp"].recommended
    error_message = "The resources must be recommended by default."
  }

  assert {
    condition     = length(lvs_ipvs_settings.this) == 0
    error_message = "The module must not conflict with the caller's lvs_ipvs_settings."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this.recommended && !lvs_virtual_server.this["udp"].recommended
    error_message = "The resources must be plain VRRP and IPVS."
  }

  assert {
    condition     = length(lvs_ipvs_settings.this) == 0
    error_message = "The module must not conflict with the caller's lvs_ipvs_settings."
  }

  assert {
    condition     = lvs_virtual_server.this["udp"].scheduler == "rr"
    error_message = "The queries must go to the servers in turn."
  }
}
