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

# TODO language.conf:5: includer missing/*.conf: testdata/missing/*.conf is missing: copy it from the director, and
#   convert again
# TODO language.conf:6: }: there is one closing brace too many: keepalived ignores it

resource "lvs_ipvs_settings" "all" {
  connection_sync = {
    interface = "eth1"
    sync_id   = 26
    follow    = lvs_vrrp_instance.web.name
  }
  connection_timeouts = { tcp = "30m", udp = "1m" }
}

# vrrp_instance web (parts/10-web.conf:1)
# TODO parts/10-web.conf:5: priority 0x64: keepalived uses 100: "0x64" is not an integer from 1 to 255
# TODO parts/10-web.conf:8: notify "/usr/local/bin/tell \"a b\" c\ d": allow it: program "/usr/local/bin/tell" in
#   agent.hcl on each director, with user = "root" and arguments = ["\"a", "b\"", "c d"]; host_environment = true runs
#   the hook outside the agent's sandbox; if the director has the user keepalived_script, keepalived runs it as that
#   user
# TODO parts/10-web.conf:8: notify "/usr/local/bin/tell \"a b\" c\ d": /usr/local/bin/tell was not read (this host has
#   no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
# parts/10-web.conf:5: priority 0x64: it is repeated, and the later one applies
# parts/10-web.conf:7: 192.0.2.26/24 brd 192.0.2.255 scope global: brd: the kernel needs no broadcast address
# parts/10-web.conf:7: 192.0.2.26/24 brd 192.0.2.255 scope global: scope: it is the default
# parts/10-web.conf:8: notify "/usr/local/bin/tell \"a b\" c\ d": it is killed after 5m, the longest hook timeout, or
#   after 5s when the agent stops; keepalived sets no limit
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 26
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.26/24"]
  accept_mode       = true
  yield_on          = []
  notify = {
    all = {
      command = ["/usr/local/bin/tell", "\"a", "b\"", "c d"]
      style   = "keepalived"
      timeout = "5m"
    }
  }
  members    = { d1 = { priority = 100 } }
  depends_on = [lvs_real_server.fronts]
}

# virtual_server group fronts (parts/20-server.conf:5)
resource "lvs_virtual_server" "fronts" {
  name              = "fronts"
  address           = "192.0.2.26"
  port              = 80
  scheduler         = "sh"
  forwarding_method = "nat"
  health_check      = { interval = "5s", fall = 2, retry_interval = "1s", tcp = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "fronts" {
  for_each       = { "192.0.2.40:8080" = { port = 8080 }, "192.0.2.40:8081" = { port = 8081 } }
  virtual_server = lvs_virtual_server.fronts.name
  address        = "192.0.2.40"
  port           = each.value.port
}

# virtual_server group fronts (parts/20-server.conf:5)
resource "lvs_virtual_server" "fronts_192_0_2_27" {
  name              = "fronts-192.0.2.27"
  address           = "192.0.2.27"
  port              = 80
  scheduler         = "sh"
  forwarding_method = "nat"
  health_check      = { interval = "5s", fall = 2, retry_interval = "1s", tcp = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "fronts_192_0_2_27" {
  for_each       = { "192.0.2.40:8080" = { port = 8080 }, "192.0.2.40:8081" = { port = 8081 } }
  virtual_server = lvs_virtual_server.fronts_192_0_2_27.name
  address        = "192.0.2.40"
  port           = each.value.port
}

# virtual_server group fronts (parts/20-server.conf:5)
resource "lvs_virtual_server" "fronts_192_0_2_28" {
  name              = "fronts-192.0.2.28"
  address           = "192.0.2.28"
  port              = 80
  scheduler         = "sh"
  forwarding_method = "nat"
  health_check      = { interval = "5s", fall = 2, retry_interval = "1s", tcp = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "fronts_192_0_2_28" {
  for_each       = { "192.0.2.40:8080" = { port = 8080 }, "192.0.2.40:8081" = { port = 8081 } }
  virtual_server = lvs_virtual_server.fronts_192_0_2_28.name
  address        = "192.0.2.40"
  port           = each.value.port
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
