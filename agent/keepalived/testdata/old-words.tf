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

# TODO old-words.conf:2: route_id OLD: keepalived ignores this word: router_id was probably intended
# TODO old-words.conf:4: notification_email { admin@example.com }: no mail is sent: alert on the metrics and events of
#   the agents
# Not needed here: lvs_id OLD (old-words.conf:3), smtp_server 192.0.2.25 (old-words.conf:7)

# virtual_server 192.0.2.14 8080 (old-words.conf:10)
# TODO old-words.conf:11: delay_lop 6: keepalived ignores this word: delay_loop was probably intended
# old-words.conf:14: persistence_timeout 0: keepalived ignores 0
# old-words.conf:21: nb_get_retry 5: keepalived reads it only in HTTP_GET and SSL_GET, so it has no effect: for more
#   retries, raise fall
resource "lvs_virtual_server" "port_8080" {
  name              = "port-8080"
  address           = "192.0.2.14"
  port              = 8080
  scheduler         = "wlc"
  forwarding_method = "tunnel"
  health_check = {
    interval       = "1m"
    timeout        = "4s"
    fall           = 2
    retry_interval = "1s"
    tcp            = {}
    require_vip    = false
  }
  initial_state = "up"
  on_failure    = "remove"
  fail_open     = { enabled = false }
}

resource "lvs_real_server" "port_8080" {
  for_each       = { "192.0.2.64" = 2, "192.0.2.65" = 3 }
  virtual_server = lvs_virtual_server.port_8080.name
  address        = each.key
  port           = 8080
  weight         = each.value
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
