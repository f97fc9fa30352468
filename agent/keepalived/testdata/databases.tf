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

# vrrp_instance db (databases.d1.conf:2)
resource "lvs_vrrp_instance" "db" {
  name              = "db"
  virtual_router_id = 22
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.23/24"]
  accept_mode       = true
  yield_on          = []
  members           = { d1 = { priority = 101 }, d2 = { priority = 100 } }
  depends_on        = [lvs_real_server.mysql_d1, lvs_real_server.http, lvs_real_server.mysql_d2]
}

# virtual_server 192.0.2.23 3306 (databases.d1.conf:11)
resource "lvs_virtual_server" "mysql_d1" {
  name              = "mysql-d1"
  address           = "192.0.2.23"
  port              = 3306
  scheduler         = "wlc"
  forwarding_method = "dr"
  health_check = {
    interval       = "3s"
    timeout        = "2s"
    fall           = 2
    retry_interval = "1s"
    tcp            = {}
    require_vip    = false
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
  directors     = ["d1"]
}

resource "lvs_real_server" "mysql_d1" {
  virtual_server = lvs_virtual_server.mysql_d1.name
  address        = "192.0.2.31"
  port           = 3306
  directors      = lvs_virtual_server.mysql_d1.directors
}

# virtual_server 192.0.2.23 80 (databases.d1.conf:22)
resource "lvs_virtual_server" "http" {
  name              = "http"
  address           = "192.0.2.23"
  port              = 80
  scheduler         = "wlc"
  forwarding_method = "dr"
  health_check = {
    interval       = "3s"
    timeout        = "2s"
    fall           = 2
    retry_interval = "1s"
    tcp            = {}
    require_vip    = false
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
}

resource "lvs_real_server" "http" {
  virtual_server = lvs_virtual_server.http.name
  address        = "192.0.2.33"
  port           = 80
}

# virtual_server 192.0.2.23 3306 (databases.d2.conf:11)
# TODO d1 and d2 differ in it (real servers 192.0.2.31:3306 and 192.0.2.32:3306), so each keeps its own: if that is a
#   mistake, make them equal
resource "lvs_virtual_server" "mysql_d2" {
  name              = "mysql-d2"
  address           = "192.0.2.23"
  port              = 3306
  scheduler         = "wlc"
  forwarding_method = "dr"
  health_check = {
    interval       = "3s"
    timeout        = "2s"
    fall           = 2
    retry_interval = "1s"
    tcp            = {}
    require_vip    = false
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
  directors     = ["d2"]
}

resource "lvs_real_server" "mysql_d2" {
  virtual_server = lvs_virtual_server.mysql_d2.name
  address        = "192.0.2.32"
  port           = 3306
  directors      = lvs_virtual_server.mysql_d2.directors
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
