# The configuration of keepalived on d1 and d2, written by lvs-agent convert.
# Lines that need review are marked TODO.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

# The token of the agents is in the environment variable LVS_TOKEN.
provider "lvs" {
  directors    = { for name, endpoint in var.endpoints : name => { endpoint = endpoint } }
  ca_cert_file = var.ca_cert_file
}

resource "lvs_ipvs_settings" "all" {
  connection_sync = {
    interface = "eth0"
    sync_id   = 51
    follow    = lvs_vrrp_instance.web.name
  }
}

# vrrp_instance web (d1/keepalived.conf:5)
# TODO d1/keepalived.conf:18: notify /etc/keepalived/notify.sh: allow it: program "/etc/keepalived/notify.sh" in
#   agent.hcl on each director, with user = "root" and arguments = []; host_environment = true runs the hook outside the
#   agent's sandbox; if the director has the user keepalived_script, keepalived runs it as that user
# d1/keepalived.conf:18, d2/keepalived.conf:18: notify /etc/keepalived/notify.sh: it is killed after 5m, the longest
#   hook timeout, or after 5s when the agent stops; keepalived sets no limit
# Not needed here: state BACKUP (line 6, d2/keepalived.conf:6)
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.100/24"]
  notify = {
    all = {
      command = ["/etc/keepalived/notify.sh"]
      style   = "keepalived"
      timeout = "5m"
    }
  }
  auth_pass_wo         = var.auth_pass
  auth_pass_wo_version = 1
  members              = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  depends_on           = [lvs_real_server.http, lvs_real_server.amqp]
}

# virtual_server 192.0.2.100 80 (d1/keepalived.conf:21)
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { fall = 2, retry_interval = "3s", http = { expected_status = ["200"] } }
  initial_state     = "up"
}

resource "lvs_real_server" "http" {
  for_each       = { "192.0.2.21" = 1, "192.0.2.22" = 3 }
  virtual_server = lvs_virtual_server.http.name
  address        = each.key
  port           = 80
  weight         = each.value
}

# virtual_server 192.0.2.100 5672 (d1/keepalived.conf:49)
resource "lvs_virtual_server" "amqp" {
  name              = "amqp"
  address           = "192.0.2.100"
  port              = 5672
  scheduler         = "wlc"
  forwarding_method = "dr"
  persistence       = { timeout = "10m" }
  health_check      = { fall = 2, retry_interval = "1s", tcp = {} }
  initial_state     = "up"
}

resource "lvs_real_server" "amqp" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.amqp.name
  address        = each.key
  port           = 5672
}
