# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  engine            = "postgresql"
  user              = "lvs"
}

run "only_the_primary_holds_the_vip" {
  command = plan

  assert {
    condition     = lvs_check_script.this.postgresql.role == "primary" && lvs_check_script.this.postgresql.port == 5432
    error_message = "The check must select the primary on the standard port."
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
    condition     = lvs_vrrp_instance.this.yield_on == null
    error_message = "yield_on must stay unset."
  }
}

run "recommended_fences_a_former_primary" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this.recommended
    error_message = "The instance must be recommended by default."
  }

  assert {
    condition     = toset(lvs_vrrp_instance.this.yield_on) == toset(["service", "network", "superseded"])
    error_message = "recommended must set all facts of yield_on."
  }

  assert {
    condition     = lvs_vrrp_instance.this.drain_timeout == "0s"
    error_message = "recommended must set drain_timeout."
  }
}

run "one_of_several_writers_keeps_the_vip" {
  command = plan

  variables {
    engine = "mysql"
    role   = "writable"
  }

  assert {
    condition     = lvs_check_script.this.mysql.role == "writable" && !lvs_vrrp_instance.this.preempt
    error_message = "The check must accept several writers, and none may preempt."
  }
}

run "patroni_true_has_the_defaults" {
  command = plan

  variables {
    patroni = true
  }

  assert {
    condition     = lvs_check_script.this.postgresql.patroni != null
    error_message = "patroni = true must work like {}."
  }
}

run "patroni_false_is_unset" {
  command = plan

  variables {
    patroni = false
  }

  assert {
    condition     = lvs_check_script.this.postgresql.patroni == null
    error_message = "patroni = false must work like null."
  }
}

run "patroni_takes_settings" {
  command = plan

  variables {
    patroni = { port = 8009, tls = { verify = false } }
  }

  assert {
    condition     = lvs_check_script.this.postgresql.patroni.port == 8009
    error_message = "The settings must reach the check."
  }
}
