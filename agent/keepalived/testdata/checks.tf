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

# virtual_server 192.0.2.51 80 (checks.conf:2)
# TODO checks.conf:7: quorum_up "/etc/keepalived/tell.sh quorum web up": /etc/keepalived/tell.sh was not read (this host
#   has no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
# TODO checks.conf:8: quorum_down "/etc/keepalived/tell.sh quorum web down": allow it: program "/etc/keepalived/tell.sh"
#   in agent.hcl on each director, with an allow block for each of its 4 commands; host_environment = true runs the hook
#   outside the agent's sandbox; if the director has the user keepalived_script, keepalived runs it as that user
# checks.conf:7: quorum_up "/etc/keepalived/tell.sh quorum web up": it is killed after 5m, the longest hook timeout, or
#   after 5s when the agent stops; keepalived sets no limit
# checks.conf:8: quorum_down "/etc/keepalived/tell.sh quorum web down": it is killed after 5m, the longest hook timeout,
#   or after 5s when the agent stops; keepalived sets no limit
# checks.conf:11: notify_up "/etc/keepalived/tell.sh server web up": it is killed after 5m, the longest hook timeout, or
#   after 5s when the agent stops; keepalived sets no limit
# checks.conf:12: notify_down "/etc/keepalived/tell.sh server web down": it is killed after 5m, the longest hook
#   timeout, or after 5s when the agent stops; keepalived sets no limit
# checks.conf:20: regex "serv[a-z]+": only the body is searched: keepalived also searches the header of some responses
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "192.0.2.51"
  port              = 80
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check = {
    fall           = 2
    retry_interval = "3s"
    http = {
      path            = "/ready"
      host            = "www.example.com"
      expected_status = ["200-204"]
      expected_match  = "serv[a-z]+"
    }
  }
  initial_state = "up"
  on_failure    = "remove"
  notify = {
    quorum-down = {
      command = ["/etc/keepalived/tell.sh", "quorum", "web", "down"]
      states  = ["down"]
      timeout = "5m"
    }
    quorum-up = {
      command = ["/etc/keepalived/tell.sh", "quorum", "web", "up"]
      states  = ["up"]
      timeout = "5m"
    }
    server-down = {
      command = ["/etc/keepalived/tell.sh", "server", "web", "down"]
      states  = ["unhealthy"]
      timeout = "5m"
    }
    server-up = {
      command = ["/etc/keepalived/tell.sh", "server", "web", "up"]
      states  = ["healthy"]
      timeout = "5m"
    }
  }
}

resource "lvs_real_server" "http" {
  virtual_server = lvs_virtual_server.http.name
  address        = "192.0.2.61"
  port           = 80
}

# virtual_server 192.0.2.51 443 (checks.conf:26)
resource "lvs_virtual_server" "https" {
  name              = "https"
  address           = "192.0.2.51"
  port              = 443
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, retry_interval = "3s", http = { tls = { verify = false } } }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "https" {
  virtual_server = lvs_virtual_server.https.name
  address        = "192.0.2.62"
  port           = 443
}

# virtual_server 192.0.2.51 25 (checks.conf:43)
resource "lvs_virtual_server" "smtp" {
  name              = "smtp"
  address           = "192.0.2.51"
  port              = 25
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, retry_interval = "1s", smtp = { hello = "d1.example.com" } }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "smtp" {
  virtual_server = lvs_virtual_server.smtp.name
  address        = "192.0.2.63"
  port           = 25
}

# virtual_server 192.0.2.51 53 (checks.conf:58)
resource "lvs_virtual_server" "dns" {
  name              = "dns"
  address           = "192.0.2.51"
  port              = 53
  protocol          = "udp"
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, dns = { name = "www.example.com" } }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "dns" {
  virtual_server = lvs_virtual_server.dns.name
  address        = "192.0.2.64"
  port           = 53
}

# virtual_server 192.0.2.51 514 (checks.conf:74)
resource "lvs_virtual_server" "syslog" {
  name              = "syslog"
  address           = "192.0.2.51"
  port              = 514
  protocol          = "udp"
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, retry_interval = "1s", udp = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "syslog" {
  virtual_server = lvs_virtual_server.syslog.name
  address        = "192.0.2.65"
  port           = 514
}

# virtual_server 192.0.2.51 8000 (checks.conf:88)
resource "lvs_virtual_server" "port_8000" {
  name              = "port-8000"
  address           = "192.0.2.51"
  port              = 8000
  scheduler         = "rr"
  forwarding_method = "nat"
  health_check      = { fall = 2, retry_interval = "1s", ping = {} }
  initial_state     = "up"
  on_failure        = "remove"
  fail_open         = { enabled = false }
}

resource "lvs_real_server" "port_8000" {
  virtual_server = lvs_virtual_server.port_8000.name
  address        = "192.0.2.66"
  port           = 8000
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
