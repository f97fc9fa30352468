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

# vrrp_script line (unequal.d1.conf:1)
# TODO unequal.d1.conf:2: script "/usr/local/bin/line.sh": allow it to run there: program "/usr/local/bin/line.sh" {
#   user = "root" } in agent.hcl on each director; if the director has the user keepalived_script, keepalived runs it as
#   that user
# TODO unequal.d1.conf:2: script "/usr/local/bin/line.sh": /usr/local/bin/line.sh was not read (this host has no copy):
#   copy it next to keepalived.conf, or run lvs-agent convert --compare on the director
resource "lvs_check_script" "line" {
  name     = "line"
  command  = ["/usr/local/bin/line.sh"]
  interval = "4s"
}

# vrrp_instance mail (unequal.d1.conf:7)
# TODO as in keepalived, the weight of line never causes a failover between the priorities 180 and 120, because a
#   failure leaves them at 165 and 120: use a weight that changes the priority by more than 60
# TODO unequal.d2.conf:1: vrrp_instance POST: d2 lacks 192.0.2.22/24, which others have: all directors get it;
#   keepalived up to 2.3.2 drops adverts with another list, and then two are active; decide which addresses are right
# TODO unequal.d2.conf:1: vrrp_instance POST: d2 does not track the script line, and others do: all directors track it
# TODO unequal.d2.conf:1: vrrp_instance POST: advertisement_interval differs: "3s" for d2, "1s" for d1, whose value
#   applies to all
# unequal.d1.conf:12: preempt_delay 60: keepalived ignores it with state MASTER or in strict mode: to enable it, set
#   preempt_delay = "1m"
# unequal.d2.conf:3: nopreempt: it has no effect on d2, which has the lowest priority and never preempts
# Not needed here: state MASTER (line 8), state BACKUP (unequal.d2.conf:2)
resource "lvs_vrrp_instance" "mail" {
  name              = "mail"
  virtual_router_id = 21
  interface         = "eth0"
  version           = 2
  virtual_addresses = ["192.0.2.21/24", "192.0.2.22/24"]
  track_scripts     = { (lvs_check_script.line.name) = { weight = -15 } }
  yield_on          = []
  members           = { d1 = { priority = 180 }, d2 = { priority = 120, interface = "eth3" } }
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
