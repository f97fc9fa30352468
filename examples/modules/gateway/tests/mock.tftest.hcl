# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  priorities = { d1 = 150, d2 = 100 }
  networks = {
    outside = { interface = "eth0", virtual_router_id = 51, virtual_address = "192.0.2.100/24" }
    inside  = { interface = "eth1", virtual_router_id = 52, virtual_address = "10.0.0.1/24" }
  }
}

run "addresses_move_together" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this["inside"].sync_group == "gateway" && lvs_vrrp_instance.this["outside"].sync_group == "gateway"
    error_message = "All instances must be in one sync group."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this["outside"].recommended
    error_message = "The instance must be plain VRRP."
  }

  assert {
    condition     = lvs_vrrp_instance.this["outside"].yield_on == null
    error_message = "yield_on must stay unset."
  }
}

run "recommended_follows_the_network" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this["outside"].recommended
    error_message = "The instance must be recommended by default."
  }

  assert {
    condition     = alltrue([for instance in lvs_vrrp_instance.this : instance.yield_on == toset(["network"])])
    error_message = "recommended must set yield_on in every instance."
  }
}

run "conntrackd_delays_the_return" {
  command = plan

  variables {
    conntrackd = true
  }

  assert {
    condition     = alltrue([for instance in lvs_vrrp_instance.this : instance.preempt_delay == "10s"])
    error_message = "A router must have time to fetch the connections before it preempts."
  }
}
