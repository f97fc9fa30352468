# The configuration of keepalived on d1, written by lvs-agent convert.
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

# vrrp_instance front (balancing.conf:2)
# TODO balancing.conf:10: notify "/etc/keepalived/tell.sh front": allow it: program "/etc/keepalived/tell.sh" in
#   agent.hcl on each director, with user = "root" and arguments = ["front"]; host_environment = true runs the hook
#   outside the agent's sandbox; if the director has the user keepalived_script, keepalived runs it as that user
# TODO balancing.conf:10: notify "/etc/keepalived/tell.sh front": /etc/keepalived/tell.sh was not read (this host has no
#   copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
# balancing.conf:10: notify "/etc/keepalived/tell.sh front": it is killed after 5m, the longest hook timeout, or after
#   5s when the agent stops; keepalived sets no limit
resource "lvs_vrrp_instance" "front" {
  name              = "front"
  virtual_router_id = 41
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.41/24", "192.0.2.42/24"]
  accept_mode       = true
  yield_on          = []
  notify = {
    all = {
      command = ["/etc/keepalived/tell.sh", "front"]
      style   = "keepalived"
      timeout = "5m"
    }
  }
  members = { d1 = { priority = 100 } }
  depends_on = [
    lvs_real_server.fronts,
    lvs_real_server.fronts_192_0_2_42,
    lvs_real_server.sip_udp,
  ]
}

# virtual_server group fronts (balancing.conf:18)
resource "lvs_virtual_server" "fronts" {
  name              = "fronts"
  address           = "192.0.2.41"
  port              = 80
  scheduler         = "mh"
  scheduler_flags   = ["mh-port"]
  forwarding_method = "tunnel"
  tunnel            = { type = "gue", port = 6080 }
  health_check      = { fall = 2, retry_interval = "1s", tcp = {}, require_vip = false }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "fronts" {
  for_each       = { "192.0.2.21" = 2, "192.0.2.22" = 1 }
  virtual_server = lvs_virtual_server.fronts.name
  address        = each.key
  port           = 80
  weight         = each.value
}

# virtual_server group fronts (balancing.conf:18)
resource "lvs_virtual_server" "fronts_192_0_2_42" {
  name              = "fronts-192.0.2.42"
  address           = "192.0.2.42"
  port              = 80
  scheduler         = "mh"
  scheduler_flags   = ["mh-port"]
  forwarding_method = "tunnel"
  tunnel            = { type = "gue", port = 6080 }
  health_check      = { fall = 2, retry_interval = "1s", tcp = {}, require_vip = false }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "fronts_192_0_2_42" {
  for_each       = { "192.0.2.21" = 2, "192.0.2.22" = 1 }
  virtual_server = lvs_virtual_server.fronts_192_0_2_42.name
  address        = each.key
  port           = 80
  weight         = each.value
}

# virtual_server 192.0.2.42 5060 (balancing.conf:38)
# recommended = false, because probes would take out servers that keepalived does not check
resource "lvs_virtual_server" "sip_udp" {
  name              = "sip-udp"
  address           = "192.0.2.42"
  port              = 5060
  protocol          = "udp"
  scheduler         = "sed"
  forwarding_method = "nat"
  persistence       = { timeout = "15m", engine = "sip" }
  recommended       = false
}

resource "lvs_real_server" "sip_udp" {
  for_each = {
    "192.0.2.23" = { port = 5062, weight = 0, forwarding_method = null }
    "192.0.2.24" = { port = 5060, weight = 5, forwarding_method = "dr" }
  }
  virtual_server    = lvs_virtual_server.sip_udp.name
  address           = each.key
  port              = each.value.port
  weight            = each.value.weight
  forwarding_method = each.value.forwarding_method
}

# virtual_server fwmark 9 (balancing.conf:54)
resource "lvs_virtual_server" "mark_9" {
  name              = "mark-9"
  firewall_mark     = 9
  family            = "ipv6"
  scheduler         = "lblcr"
  forwarding_method = "dr"
  persistence       = { timeout = "1m", prefix_length = 64 }
}

resource "lvs_real_server" "mark_9" {
  virtual_server = lvs_virtual_server.mark_9.name
  address        = "2001:db8::25"
  port           = 0
}

variable "endpoints" {
  description = "Where the agent of each director listens, such as { d1 = \"https://192.0.2.11:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}
