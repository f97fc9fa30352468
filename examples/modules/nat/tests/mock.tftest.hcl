# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  name       = "web"
  priorities = { d1 = 150, d2 = 100 }
  outside    = { virtual_router_id = 51, virtual_address = "192.0.2.100/24" }
  inside     = { virtual_router_id = 52, virtual_address = "10.0.0.1/24" }
  servers    = { "10.0.0.21:8080" = {}, "10.0.0.22:8080" = {} }
}

run "both_sides_move_together" {
  command = plan

  assert {
    condition     = alltrue([for side in values(lvs_vrrp_instance.this) : side.sync_group == "web"])
    error_message = "Both VRRP instances must be in one sync group."
  }

  assert {
    condition     = output.gateway == "10.0.0.1"
    error_message = "Unexpected gateway: ${output.gateway}."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.ip_forward
    error_message = "IP forwarding must be enabled."
  }
}

run "a_second_module_leaves_the_settings" {
  command = plan

  variables {
    settings = false
  }

  assert {
    condition     = length(lvs_ipvs_settings.this) == 0
    error_message = "With settings = false, the module must not create lvs_ipvs_settings."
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
    condition     = lvs_vrrp_instance.this["outside"].recommended && lvs_virtual_server.this.recommended
    error_message = "The resources must be recommended by default."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.ip_forward && lvs_ipvs_settings.this[0].connection_sync == null && lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn == null
    error_message = "The module must set only forwarding, and leave the rest to the directors."
  }

  assert {
    condition     = lvs_vrrp_instance.this["outside"].track_virtual_servers["web"].weight == -60
    error_message = "A director's priority must drop while its service is down."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this["outside"].recommended && !lvs_virtual_server.this.recommended
    error_message = "The resources must be plain VRRP and IPVS."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.ip_forward && lvs_ipvs_settings.this[0].connection_sync != null
    error_message = "Forwarding and multicast sync must be on."
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn == null
    error_message = "The host's expire_nodest_conn must stay."
  }

  assert {
    condition     = lvs_vrrp_instance.this["outside"].track_virtual_servers == null
    error_message = "The service must not be tracked."
  }
}

run "without_tracking" {
  command = plan

  variables {
    track_service_weight = 0
  }

  assert {
    condition     = lvs_vrrp_instance.this["outside"].track_virtual_servers == null
    error_message = "A weight of 0 must disable service tracking."
  }
}
