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

# virtual_server 192.0.2.16 443 (pages.conf:1)
# TODO pages.conf:11: real_server 192.0.2.68 443: inhibit_on_failure is omitted: "quiesce" would not keep clients off a
#   failed server: scheduler mh keeps assigning clients to a server with weight 0, so their packets are dropped: use
#   "remove", or omit it
# its quorum is 4, the sum of all weights, as with keepalived
# pages.conf:19: regex "state: (ready|busy)": only the body is searched: keepalived also searches the header of some
#   responses
# Not needed here: enable_sni (line 15)
resource "lvs_virtual_server" "https" {
  name              = "https"
  address           = "192.0.2.16"
  port              = 443
  scheduler         = "mh"
  scheduler_flags   = ["mh-port"]
  forwarding_method = "dr"
  health_check = {
    interval       = "15s"
    timeout        = "4s"
    fall           = 5
    retry_interval = "3s"
    http = {
      tls             = { verify = false }
      path            = "/ready?full=1"
      host            = "www.example.com"
      expected_status = ["200", "204-206"]
      expected_match  = "(?i)state: (ready|busy)"
      additional_requests = [
        {
          path            = "/news"
          host            = "news.example.com"
          expected_digest = "00112233445566778899aabbccddeeff"
        },
      ]
    }
    require_vip = false
  }
  initial_state = "up"
  on_failure    = "remove"
  quorum        = { weight = 4, hysteresis = 1 }
}

resource "lvs_real_server" "https" {
  virtual_server = lvs_virtual_server.https.name
  address        = "192.0.2.68"
  port           = 443
  weight         = 4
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
