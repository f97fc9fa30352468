# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  name              = "db"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  servers           = ["192.0.2.21:5432", "192.0.2.22:5432", "192.0.2.23:5432"]
}

run "asks_who_is_the_writer" {
  command = plan

  assert {
    condition     = lvs_virtual_server.this.health_check.http.path == "/primary"
    error_message = "The health check must request /primary."
  }

  assert {
    condition     = lvs_virtual_server.this.on_failure == "remove"
    error_message = "A former writer must not keep its connections."
  }

  assert {
    condition     = lvs_real_server_group.this.servers["192.0.2.21:5432"].weight == 3
    error_message = "The first server must have the highest weight."
  }
}

run "asks_a_script" {
  command = plan

  variables {
    writer_check = { script = "writer" }
  }

  assert {
    condition     = lvs_virtual_server.this.health_check.http == null && lvs_virtual_server.this.health_check.script.name == "writer"
    error_message = "The script check must replace the HTTP check."
  }
}

run "requires_the_vip" {
  command = plan

  variables {
    require_vip = true
  }

  assert {
    condition     = lvs_virtual_server.this.health_check.require_vip
    error_message = "The health check must require the VIP."
  }
}

run "logs_in_over_tls" {
  command = plan

  variables {
    engine   = "postgresql"
    user     = "lvs"
    database = "app"
    tls      = { server_name = "db.example.com" }
  }

  assert {
    condition     = lvs_virtual_server.this.health_check.http == null && lvs_virtual_server.this.health_check.postgresql.database == "app"
    error_message = "The login must replace the HTTP check."
  }

  assert {
    condition     = lvs_virtual_server.this.health_check.postgresql.tls.server_name == "db.example.com"
    error_message = "The login must use TLS."
  }
}

run "rejects_a_login_without_an_engine" {
  command = plan

  variables {
    database = "app"
  }

  expect_failures = [var.engine]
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

  assert {
    condition     = lvs_vrrp_instance.this.track_virtual_servers["db"].weight == -60
    error_message = "A director's priority must drop while its service is down."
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

  assert {
    condition     = lvs_vrrp_instance.this.track_virtual_servers == null
    error_message = "The service must not be tracked."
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

run "explicitly_recommended" {
  command = plan

  variables {
    recommended = true
  }

  assert {
    condition     = lvs_ipvs_settings.this[0].sysctls.expire_nodest_conn && lvs_ipvs_settings.this[0].connection_sync == null
    error_message = "The fence must keep expire_nodest_conn during an upgrade."
  }
}
