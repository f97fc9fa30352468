# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  name              = "web"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  servers           = { "192.0.2.21:80" = {}, "192.0.2.22:80" = { weight = 2 } }
}

run "address_and_servers" {
  command = plan

  assert {
    condition     = lvs_virtual_server.this.fail_open == null
    error_message = "fail_open must be left to the directors."
  }

  assert {
    condition     = output.service == "192.0.2.100:80"
    error_message = "Unexpected service address: ${output.service}."
  }

  assert {
    condition     = lvs_vrrp_instance.this.members["d1"].priority > lvs_vrrp_instance.this.members["d2"].priority
    error_message = "d1 must have the higher priority."
  }

  assert {
    condition     = lvs_vrrp_instance.this.track_virtual_servers["web"].weight == -60
    error_message = "A director's priority must drop while its service is down."
  }
}

run "without_tracking" {
  command = plan

  variables {
    track_service_weight = 0
  }

  assert {
    condition     = lvs_vrrp_instance.this.track_virtual_servers == null
    error_message = "A weight of 0 must disable service tracking."
  }
}

run "fallbacks" {
  command = plan

  variables {
    fail_open = { below_percent = 30 }
    servers   = { "192.0.2.21:80" = {}, "192.0.2.22:80" = { backup = true } }
  }

  assert {
    condition     = lvs_virtual_server.this.fail_open.below_percent == 30 && lvs_real_server_group.this.servers["192.0.2.22:80"].backup
    error_message = "The module must pass fail_open and backup through."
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
    condition     = !lvs_vrrp_instance.this.recommended && !lvs_virtual_server.this.recommended
    error_message = "The resources must be plain VRRP and IPVS."
  }

  assert {
    condition     = length(lvs_ipvs_settings.this) == 0
    error_message = "The module must not conflict with the caller's lvs_ipvs_settings."
  }
}
