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

# TODO left-out.conf:6: static_routes { 198.51.100.0/26 via 192.0.2.1 dev eth0; 198.51.100.64/26 via 192.0.2.1 dev eth0;
#   198.51.100.128/26 via 192.0.2.1 dev eth0; 198.51.100.192/26 via 192.0.2.1 dev eth0 }: static routes belong in the
#   host's network configuration
# TODO left-out.conf:13: vrrp_instance { interface eth0; virtual_router_id 41 }: keepalived ignores it: an instance
#   needs one unique name
# TODO left-out.conf:34: vrrp_instance template { interface eth0; virtual_router_id 42; virtual_ipaddress {
#   VIRTUAL_ADDRESS }; track_script { away } }: not converted: virtual_addresses: "VIRTUAL_ADDRESS" (line 38) is not an
#   IP address, and there is no other: write one, and convert again
# left-out.conf:18: vrrp_script away { script "/etc/keepalived/away.sh"; weight 5 }: omitted with the instance that
#   tracks it
# left-out.conf:66: virtual_server_group forgotten { 192.0.2.44 25 }: omitted: no virtual_server uses this group, or an
#   earlier group has its name

# vrrp_script page (left-out.conf:23)
# TODO left-out.conf:24: script "/usr/bin/curl -fsL http://127.0.0.1/": allow it: program "/usr/bin/curl" in agent.hcl
#   on each director, with an allow block for each of its 2 commands
resource "lvs_check_script" "page" {
  name     = "page"
  command  = ["/usr/bin/curl", "-fsL", "http://127.0.0.1/"]
  interval = "2s"
}

# vrrp_script mail (left-out.conf:28)
# TODO left-out.conf:29: script "postqueue -p": allow it: program "/usr/bin/postqueue" in agent.hcl on each director,
#   with user = "postfix" and arguments = ["-p"]
resource "lvs_check_script" "mail" {
  name     = "mail"
  command  = ["/usr/bin/postqueue", "-p"]
  interval = "1m"
}

# vrrp_instance twice (left-out.conf:45)
# TODO after a takeover, a failure of the script page is ignored for up to 5s, because a hook may restart the service:
#   if the script checks a database's role, exempt it with proves_service = false in track_scripts
# TODO after a takeover, a failure of the script mail is ignored for up to 5s, because a hook may restart the service:
#   if the script checks a database's role, exempt it with proves_service = false in track_scripts
# TODO left-out.conf:54: 192.0.2.43/32: the address is listed twice, and an agent advertises it once; keepalived up to
#   2.3.2 advertises both and drops adverts with another list, so both directors become active: remove the duplicate
#   from keepalived.conf on all directors first
# TODO left-out.conf:61: notify_master "/usr/bin/sudo /etc/keepalived/tell.sh up" nobody: allow it: program
#   "/etc/keepalived/tell.sh" in agent.hcl on each director, with an allow block for each of its 2 commands;
#   host_environment = true runs the hook outside the agent's sandbox
# TODO left-out.conf:61: notify_master "/usr/bin/sudo /etc/keepalived/tell.sh up" nobody: /etc/keepalived/tell.sh was
#   not read (this host has no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the
#   director
# left-out.conf:48: unicast_src_ip 192.0.2.11/24: a host's address has no prefix length
# left-out.conf:50: 192.0.2.12/24: a host's address has no prefix length
# left-out.conf:61: notify_master "/usr/bin/sudo /etc/keepalived/tell.sh up" nobody: it is killed after 5m, the longest
#   hook timeout, or after 5s when the agent stops; keepalived sets no limit
# left-out.conf:62: notify_backup "/etc/keepalived/tell.sh down": it is killed after 5m, the longest hook timeout, or
#   after 5s when the agent stops; keepalived sets no limit
# left-out.conf:63: notify_stop "/usr/bin/curl -fs http://192.0.2.9/stopped": it is killed after 5m, the longest hook
#   timeout, or after 5s when the agent stops; keepalived sets no limit
# Not needed here: // The old machine. (line 60)
resource "lvs_vrrp_instance" "twice" {
  name                = "twice"
  virtual_router_id   = 43
  interface           = "eth0"
  version             = 2
  virtual_addresses   = ["192.0.2.43/24"]
  unicast_minimum_ttl = 1
  track_scripts       = { (lvs_check_script.mail.name) = {}, (lvs_check_script.page.name) = {} }
  notify = {
    active = {
      command = ["/etc/keepalived/tell.sh", "up"]
      states  = ["active"]
      timeout = "5m"
    }
    backup = {
      command = ["/etc/keepalived/tell.sh", "down"]
      states  = ["backup"]
      timeout = "5m"
    }
    stop = {
      command = ["/usr/bin/curl", "-fs", "http://192.0.2.9/stopped"]
      states  = ["initialize"]
      timeout = "5m"
    }
  }
  unicast                  = true
  additional_unicast_peers = ["192.0.2.12"]
  members                  = { d1 = { priority = 100, unicast_address = "192.0.2.11" } }
  depends_on               = [lvs_real_server.port_9000, lvs_real_server.smtp]
}

# virtual_server 192.0.2.43 9000 (left-out.conf:70)
# Not needed here: delay_loop 7 (line 71)
resource "lvs_virtual_server" "port_9000" {
  name              = "port-9000"
  address           = "192.0.2.43"
  port              = 9000
  scheduler         = "wlc"
  forwarding_method = "nat"
}

resource "lvs_real_server" "port_9000" {
  virtual_server = lvs_virtual_server.port_9000.name
  address        = "192.0.2.51"
  port           = 9000
  weight         = 2
}

# virtual_server 192.0.2.43 25 (left-out.conf:78)
# TODO left-out.conf:85: host: keepalived runs one check with the connection options outside this block, and another for
#   the block: here they are one check
# TODO left-out.conf:89: host { connect_ip 192.0.2.52 }: omitted: a server has one check of each kind; write a check
#   script for this one
# TODO left-out.conf:93: TCP_CHECK: all checks of a server have one source: "192.0.2.11" is used instead of "192.0.2.10"
# Not needed here: connect_timeout 4 (line 82)
resource "lvs_virtual_server" "smtp" {
  name              = "smtp"
  address           = "192.0.2.43"
  port              = 25
  scheduler         = "wlc"
  forwarding_method = "nat"
  health_check = {
    interval       = "8s"
    timeout        = "3s"
    fall           = 2
    retry_interval = "1s"
    tcp            = {}
    smtp           = { hello = "smtpchecker.keepalived.org" }
    source         = "192.0.2.11"
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
}

resource "lvs_real_server" "smtp" {
  virtual_server = lvs_virtual_server.smtp.name
  address        = "192.0.2.51"
  port           = 25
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
