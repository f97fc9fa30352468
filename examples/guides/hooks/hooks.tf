variable "webhook_secret" {
  type      = string
  ephemeral = true # never stored in the plan or state
}

resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
  }

  notify = {
    # Call a webhook on every state change.
    pager = {
      webhook = {
        url               = "https://hooks.example.com/lvs"
        secret_wo         = var.webhook_secret
        secret_wo_version = 1
      }
    }
    # Run a program when the director gains or loses the active role.
    routes = {
      command = ["/etc/lvs-agent/scripts/announce", "AS64500"]
      states  = ["active", "backup", "fault", "initialize"]
      timeout = "30s"
    }
  }

  # Fail over if this director cannot reach any real server.
  track_virtual_servers = { (lvs_virtual_server.web.name) = { weight = -60 } }
}

resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { tcp = {} }

  notify = {
    # Notify when the service goes down or a real server becomes unhealthy.
    pager = {
      webhook = { url = "https://hooks.example.com/lvs", secret_wo = var.webhook_secret, secret_wo_version = 1 }
      states  = ["down", "unhealthy"]
    }
  }
}
