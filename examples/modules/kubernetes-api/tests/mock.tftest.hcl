# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
}

run "the_vip_exists_before_the_api" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this.track_scripts["kubernetes-readyz"].weight < -50
    error_message = "A failing check must lower the priority enough, and cause no fault."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this.recommended
    error_message = "The instance must be plain VRRP."
  }

  assert {
    condition     = lvs_vrrp_instance.this.yield_on == null && lvs_vrrp_instance.this.drain_timeout == null
    error_message = "yield_on and drain_timeout must stay unset."
  }
}

run "recommended_follows_the_service_and_the_network" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this.recommended
    error_message = "The instance must be recommended by default."
  }

  assert {
    condition     = lvs_vrrp_instance.this.yield_on == toset(["service", "network"])
    error_message = "recommended must set yield_on."
  }

  assert {
    condition     = lvs_vrrp_instance.this.drain_timeout == "1m"
    error_message = "recommended must set drain_timeout."
  }
}

run "a_server_that_requires_a_login_passes" {
  command = plan

  assert {
    condition     = contains(lvs_check_script.this.http.expected_status, "401") && length(lvs_check_script.client_certificate) == 0
    error_message = "Without a certificate, no check may fail on status 401."
  }
}
