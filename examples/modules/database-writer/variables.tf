# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  writer_check_keys = ["path", "port", "script"]
}

variable "name" {
  description = "Name of the VRRP instance and of the virtual server."
  type        = string
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
}

variable "virtual_address" {
  description = "IPv4 VIP of the writer, with the prefix length of its subnet, such as 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "track_service_weight" {
  description = "Added to a director's priority while the service is down on it, -253 to 0. To cause a failover, it must outweigh the difference between the priorities. 0 disables tracking. Defaults to -60, or to 0 with `recommended = false`."
  type        = number
  default     = null
}

variable "servers" {
  description = "Database servers by address and port, such as [\"192.0.2.21:5432\", \"192.0.2.22:5432\"]. If two claim to be the writer, the first in the list is used."
  type        = list(string)
}

variable "port" {
  description = "Port of the service. With dr and tunnel, it must match the servers' port."
  type        = number
  default     = 5432
}

variable "writer_check" {
  description = "Identifies the writer: the server that returns 2xx for this path, as Patroni does, or for which this lvs_check_script succeeds. Takes `path` (`/primary`) and `port` (8008), or `script`."
  type        = any
  default     = {}

  validation {
    condition     = length(setsubtract(keys(var.writer_check), local.writer_check_keys)) == 0
    error_message = "writer_check has no key ${join(" or ", setsubtract(keys(var.writer_check), local.writer_check_keys))}: use ${join(", ", local.writer_check_keys)}."
  }
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "Forwarding method: nat, dr or tunnel. With dr and tunnel, the servers must have the VIP and must not reply to ARP for it."
  type        = string
  default     = "dr"
}

variable "require_vip" {
  description = "Whether a server must also respond on the VIP to pass its check. Not supported with nat. Set it with dr and tunnel, because a fenced service gets no derived probe."
  type        = bool
  default     = null
}

variable "recommended" {
  description = "Whether the directors derive [safe defaults](../../../docs/guides/guarantee.md#defaults), such as connection sync. Defaults to `true`. An explicit `true` also keeps expire_nodest_conn in lvs_ipvs_settings, and implies require_vip except with nat."
  type        = bool
  default     = null
}

variable "settings" {
  description = "Whether the module may create lvs_ipvs_settings, as `sysctls` requires. A director has one, so use false in a second module."
  type        = bool
  default     = true
}

variable "follow" {
  description = "Whether only the active director balances. Directors that are also real servers do that by themselves, unless status warns of a loop. Set it in a second apply, because every director must already have the VRRP instance."
  type        = bool
  default     = false
  nullable    = false
}

variable "unicast_addresses" {
  description = "Each director's own address, in the VIP's family. Setting them makes adverts use unicast instead of multicast."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition     = length(var.unicast_addresses) == 0 || keys(var.unicast_addresses) == keys(var.priorities)
    error_message = "The keys of unicast_addresses must be the directors in priorities: ${join(", ", keys(var.priorities))}."
  }
}
