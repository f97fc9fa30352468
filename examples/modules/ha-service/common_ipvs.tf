# The optional inputs of every module with IPVS, which resolve or suppress its warnings. Each module has an identical copy of
# this file, so that its directory works on its own.

variable "advertisement_interval" {
  description = "Interval between adverts. Failover after a power loss takes about three intervals."
  type        = string
  default     = "1s"
}

variable "preempt" {
  description = "Whether the VIP returns to a director with a higher priority. Defaults to `true`."
  type        = bool
  default     = null
}

variable "sysctls" {
  description = "More `sysctls` for the module's `lvs_ipvs_settings`, such as `{ ip_forward = true }`."
  type        = any
  default     = null

  validation {
    condition     = var.sysctls == null || var.settings
    error_message = "sysctls has no effect with settings = false. Set them in the lvs_ipvs_settings of these directors."
  }
}

variable "meant" {
  description = "Codes of the warnings to suppress in plans, such as `[\"not_redundant\"]`."
  type        = set(string)
  default     = []
  nullable    = false
}

locals {
  # In OpenTofu, a provider function returns an unknown value for an untyped null.
  sysctls = var.sysctls == null ? null : provider::lvs::strict("lvs_ipvs_settings.sysctls", var.sysctls)

  # A resource accepts only its own codes. The VRRP instance gets all that remain, and so rejects a misspelled one.
  service_codes  = ["address_elsewhere", "no_health_check", "service_down", "tcp_check_of_mysql"]
  server_codes   = ["nat_server_shared"]
  settings_codes = ["conn_reuse_mode"]
  codes = {
    lvs_vrrp_instance     = setsubtract(var.meant, concat(local.service_codes, local.server_codes, local.settings_codes))
    lvs_virtual_server    = setintersection(var.meant, concat(local.service_codes, ["not_redundant", "unconfirmed"]))
    lvs_real_server_group = setintersection(var.meant, concat(local.server_codes, ["unconfirmed"]))
    lvs_ipvs_settings     = setintersection(var.meant, local.settings_codes)
  }

  meant = { for type, codes in local.codes : type => length(codes) == 0 ? null : codes }
}
