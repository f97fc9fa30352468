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

# TODO script-arguments.conf:9: misc_path "/opt/radius/check.pl 192.0.2.66 'two words'": allow it to run there: program
#   "/opt/radius/check.pl" { user = "root" } in agent.hcl on each director; if the director has the user
#   keepalived_script, keepalived runs it as that user
# TODO script-arguments.conf:9: misc_path "/opt/radius/check.pl 192.0.2.66 'two words'": /opt/radius/check.pl was not
#   read (this host has no copy): copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
resource "lvs_check_script" "check" {
  name    = "check"
  command = ["/opt/radius/check.pl", "$${address}", "two words"]
}

# virtual_server 192.0.2.15 1812 (script-arguments.conf:1)
resource "lvs_virtual_server" "radius_udp" {
  name              = "radius-udp"
  address           = "192.0.2.15"
  port              = 1812
  protocol          = "udp"
  scheduler         = "rr"
  forwarding_method = "nat"
  initial_state     = "up"
  on_failure        = "remove"
}

resource "lvs_real_server" "radius_udp" {
  for_each = {
    "192.0.2.66" = {
      port = 1812
      health_check = {
        interval       = "10s"
        timeout        = "15s"
        fall           = 1
        retry_interval = "10s"
        script         = { name = lvs_check_script.check.name }
      }
    }
    "192.0.2.67" = {
      port = 11812
      health_check = {
        interval       = "10s"
        timeout        = "15s"
        fall           = 1
        retry_interval = "10s"
        script         = { name = lvs_check_script.check.name, dynamic_weight = true }
      }
    }
  }
  virtual_server = lvs_virtual_server.radius_udp.name
  address        = each.key
  port           = each.value.port
  health_check   = each.value.health_check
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
