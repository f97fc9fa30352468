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

# TODO shell-check.conf:8: vrrp_script disk { script "df /var | awk '{ exit $5 > 90 }'"; interval 30; weight -5 }:
#   omitted: it needs a shell: write a script for it in /etc/lvs-agent/scripts, or set scripts { allow_inline = true }
#   in agent.hcl and use content = "#!/bin/sh\n…"
# shell-check.conf:14: vrrp_script spare { script "/etc/keepalived/spare.sh" }: omitted: no instance tracks it, and
#   keepalived does not run it

# vrrp_script proxy (shell-check.conf:1)
# shell-check.conf:2: script "/usr/bin/pidof squid": on Debian, keepalived starts it as killall5, which always fails:
#   here it finds the process
resource "lvs_check_script" "proxy" {
  name     = "proxy"
  process  = "squid"
  interval = "3s"
  rise     = 2
}

# vrrp_instance proxy (shell-check.conf:18)
# TODO shell-check.conf:27: disk weight -10: not tracked, because the script is omitted: add it as track_scripts = {
#   disk = { weight = -10 } }
# TODO shell-check.conf:28: cpu: keepalived ignores it: no vrrp_script of this name runs anything
resource "lvs_vrrp_instance" "proxy" {
  name              = "proxy"
  virtual_router_id = 8
  interface         = "eth1"
  version           = 2
  virtual_addresses = ["198.51.100.8/24"]
  track_scripts     = { (lvs_check_script.proxy.name) = { weight = 20 } }
  yield_on          = []
  members           = { d1 = { priority = 90 } }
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
