# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  name              = "web"
  priorities        = { d1 = 150, d2 = 100 }
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  servers           = { "198.51.100.21:80" = {}, "198.51.100.22:80" = {} }
}

run "ipv4" {
  command = plan

  assert {
    condition     = lvs_virtual_server.this.source_nat != null && lvs_ipvs_settings.this[0].sysctls.ip_forward
    error_message = "Responses would not return through the directors."
  }
}

run "ipv6" {
  command = plan

  variables {
    virtual_address = "2001:db8::100/64"
    servers         = { "[2001:db8:1::21]:80" = {} }
  }

  assert {
    condition     = output.service == "[2001:db8::100]:80" && lvs_ipvs_settings.this[0].sysctls.ipv6_forward
    error_message = "The directors would not forward IPv6 to ${output.service}."
  }
}

run "without_a_health_check" {
  command = plan

  variables {
    health_check = null
  }

  assert {
    condition     = lvs_virtual_server.this.health_check == null
    error_message = "With health_check = null, the virtual server must have no health check."
  }
}

run "recommended" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this.recommended && lvs_virtual_server.this.recommended
    error_message = "The resources must be recommended by default."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.ip_forward && lvs_ipvs_settings.this[0].connection_sync == null && lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn == null
    error_message = "The module must set only forwarding, and leave the rest to the directors."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this.recommended && !lvs_virtual_server.this.recommended
    error_message = "The resources must be plain VRRP and IPVS."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.ip_forward && lvs_ipvs_settings.this[0].connection_sync != null
    error_message = "Forwarding and multicast sync must be on."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn
    error_message = "Connections must leave a failed server."
  }
}
