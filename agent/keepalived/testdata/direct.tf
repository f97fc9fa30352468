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
    sync_id   = 33
    follow    = lvs_vrrp_instance.web.name
  }
  connection_timeouts = { tcp = "20m" }
}

# vrrp_script forwards (direct.d1.conf:7)
# TODO direct.d1.conf:8: script "/etc/keepalived/forwards.sh": allow it to run there: program
#   "/etc/keepalived/forwards.sh" { user = "root" } in agent.hcl on each director; if the director has the user
#   keepalived_script, keepalived runs it as that user
# TODO direct.d1.conf:8, direct.d2.conf:8: script "/etc/keepalived/forwards.sh": /etc/keepalived/forwards.sh was not
#   read (this host has no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
resource "lvs_check_script" "forwards" {
  name     = "forwards"
  command  = ["/etc/keepalived/forwards.sh"]
  interval = "5s"
}

# TODO direct.d1.conf:63: misc_path "/etc/keepalived/answers.sh 192.0.2.23": allow it to run there: program
#   "/etc/keepalived/answers.sh" { user = "root" } in agent.hcl on each director; if the director has the user
#   keepalived_script, keepalived runs it as that user
# TODO direct.d1.conf:63, direct.d2.conf:63: misc_path "/etc/keepalived/answers.sh 192.0.2.23":
#   /etc/keepalived/answers.sh was not read (this host has no copy): copy it next to keepalived.conf, or run lvs-agent
#   convert --compare on the director
resource "lvs_check_script" "answers" {
  name    = "answers"
  command = ["/etc/keepalived/answers.sh", "$${address}"]
}

# vrrp_instance web (direct.d1.conf:15)
resource "lvs_vrrp_instance" "web" {
  name               = "web"
  virtual_router_id  = 33
  interface          = "eth0"
  version            = 2
  virtual_addresses  = ["192.0.2.33/24"]
  address_options    = { "192.0.2.33/24" = { label = "eth0:web" } }
  excluded_addresses = [{ address = "192.0.2.34/32" }]
  track_scripts      = { (lvs_check_script.forwards.name) = { weight = -100 } }
  members            = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  depends_on         = [lvs_real_server.https]
}

# virtual_server 192.0.2.33 443 (direct.d1.conf:30)
resource "lvs_virtual_server" "https" {
  name              = "https"
  address           = "192.0.2.33"
  port              = 443
  scheduler         = "wlc"
  forwarding_method = "dr"
  health_check      = { fall = 2, retry_interval = "1s", tcp = {}, require_vip = false }
  initial_state     = "up"
  on_failure        = "quiesce"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "https" {
  for_each = {
    "192.0.2.23" = { weight = 3, upper_threshold = 500, lower_threshold = 400 }
    "192.0.2.24" = { weight = 2, upper_threshold = null, lower_threshold = null }
  }
  virtual_server  = lvs_virtual_server.https.name
  address         = each.key
  port            = 443
  weight          = each.value.weight
  upper_threshold = each.value.upper_threshold
  lower_threshold = each.value.lower_threshold
}

# virtual_server fwmark 7 (direct.d1.conf:53)
resource "lvs_virtual_server" "mark_7" {
  name              = "mark-7"
  firewall_mark     = 7
  family            = "ipv4"
  scheduler         = "sh"
  scheduler_flags   = ["sh-port"]
  forwarding_method = "dr"
  persistence       = { timeout = "1m", prefix_length = 24 }
  health_check = {
    interval       = "10s"
    timeout        = "10s"
    fall           = 1
    retry_interval = "10s"
    script         = { name = lvs_check_script.answers.name }
  }
  initial_state = "up"
  on_failure    = "remove"
}

resource "lvs_real_server" "mark_7" {
  for_each       = toset(["192.0.2.23", "192.0.2.24"])
  virtual_server = lvs_virtual_server.mark_7.name
  address        = each.key
  port           = 0
}

variable "endpoints" {
  description = "Where the agent of each director listens, such as { d1 = \"https://192.0.2.11:8443\", d2 = \"https://192.0.2.12:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}
