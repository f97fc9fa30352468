# Runs without a director: terraform test -filter=tests/mock.tftest.hcl
mock_provider "lvs" {}

variables {
  name              = "site"
  virtual_router_id = 51
  virtual_addresses = ["192.0.2.100/24", "192.0.2.101/24"]
  priorities        = { d1 = 150, d2 = 100 }
  services = {
    web  = { port = 80, servers = ["192.0.2.21:80", "192.0.2.22:80"], http_path = "/healthz" }
    mail = { port = 25, servers = ["192.0.2.23:25"], address = "192.0.2.101" }
    ntp  = { port = 123, servers = ["192.0.2.24:123"], protocol = "udp" }
  }
}

run "services_of_the_map" {
  command = plan

  assert {
    condition     = output.services == { web = "192.0.2.100:80", mail = "192.0.2.101:25", ntp = "192.0.2.100:123" }
    error_message = "Unexpected service addresses: ${jsonencode(output.services)}."
  }

  assert {
    condition     = lvs_virtual_server.this["web"].health_check.http.path == "/healthz"
    error_message = "The web servers must have an HTTP health check."
  }

  assert {
    condition     = lvs_virtual_server.this["ntp"].health_check.tcp == null
    error_message = "A UDP service must not have a TCP check."
  }
}

run "requires_the_vip" {
  command = plan

  variables {
    require_vip = true
  }

  assert {
    condition     = lvs_virtual_server.this["web"].health_check.require_vip
    error_message = "The health check must require the VIP."
  }
}

run "recommended" {
  command = plan

  assert {
    condition     = lvs_vrrp_instance.this.recommended && lvs_virtual_server.this["web"].recommended
    error_message = "The resources must be recommended by default."
  }

  assert {
    condition     = length(lvs_ipvs_settings.this) == 0
    error_message = "The module must not conflict with the caller's lvs_ipvs_settings."
  }

  assert {
    condition     = lvs_vrrp_instance.this.track_virtual_servers["web"].weight == -60
    error_message = "A director's priority must drop while its service is down."
  }

  assert {
    condition     = lvs_virtual_server.this["ntp"].health_check.udp != null && lvs_virtual_server.this["ntp"].health_check.ping != null
    error_message = "The check of a UDP service must detect a closed port and a dead host."
  }
}

run "not_recommended" {
  command = plan

  variables {
    recommended = false
  }

  assert {
    condition     = !lvs_vrrp_instance.this.recommended && !lvs_virtual_server.this["web"].recommended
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

  assert {
    condition     = lvs_virtual_server.this["ntp"].health_check.udp == null
    error_message = "A UDP service must have only a ping."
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

run "any_attribute" {
  command = plan

  variables {
    virtual_addresses = ["192.0.2.100/24", "2001:db8::100/64"]
    services = {
      web    = { port = 80, additional_ports = [443], persistence = "10m", servers = { "192.0.2.21:0" = { weight = 19 }, "192.0.2.22:0" = null } }
      web6   = { port = 80, address = "2001:db8::100", persistence = { timeout = "1m", prefix_length = 64 }, servers = ["[2001:db8::21]:80"] }
      dns    = { port = 53, protocol = "udp", health_check = { dns = { name = "example.com" } }, servers = ["192.0.2.23:53"] }
      marked = { firewall_mark = 7, family = "ipv4", health_check = { ping = {} }, servers = ["192.0.2.24:0"] }
    }
  }

  assert {
    condition     = output.services == { web = "192.0.2.100:80", web6 = "[2001:db8::100]:80", dns = "192.0.2.100:53" }
    error_message = "Unexpected service addresses: ${jsonencode(output.services)}."
  }

  assert {
    condition     = lvs_vrrp_instance.this.excluded_addresses[0].address == "2001:db8::100/64" && length(lvs_vrrp_instance.this.virtual_addresses) == 1
    error_message = "The IPv6 VIP must move with the IPv4 one."
  }

  assert {
    condition     = [for server in lvs_real_server_group.this["web"].servers : server.weight] == [19, 1]
    error_message = "The servers must have their weights."
  }

  assert {
    condition     = lvs_virtual_server.this["web"].health_check.tcp.port == 80 && lvs_virtual_server.this["dns"].health_check.ping == null
    error_message = "Several ports need a check with a port, and health_check must replace the default."
  }

  assert {
    condition     = lvs_virtual_server.this["web"].persistence.timeout == "10m" && lvs_virtual_server.this["web6"].persistence.prefix_length == 64
    error_message = "persistence must accept both forms."
  }
}
