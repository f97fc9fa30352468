# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  virtual_router_id = 53
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  unit              = "unbound.service"
}

run "a_failing_check_moves_the_vip" {
  command = plan

  assert {
    condition     = 150 + lvs_vrrp_instance.this.track_scripts["dns-query"].weight < 100
    error_message = "The weight must exceed the gap between the priorities."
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
    condition     = lvs_vrrp_instance.this.drain_timeout == "10s"
    error_message = "recommended must set drain_timeout."
  }
}

run "the_upstream_check_moves_nothing" {
  command = plan

  variables {
    upstream_name = "www.example.com"
  }

  assert {
    condition     = lvs_vrrp_instance.this.track_scripts["dns-upstream"].weight == -1 && !lvs_vrrp_instance.this.track_scripts["dns-upstream"].proves_service
    error_message = "The upstream check must not decide which director is active."
  }
}
