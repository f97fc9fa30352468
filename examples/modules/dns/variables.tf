# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  question_keys = ["name", "type"]
}

variable "name" {
  description = "Name of the VRRP instance. The virtual servers are named NAME-udp and NAME-tcp."
  type        = string
  default     = "dns"
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
}

variable "virtual_address" {
  description = "IPv4 VIP of the service, with the prefix length of its subnet, such as 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "name_servers" {
  description = "Addresses of the name servers. Each must listen on port 53, on its own address and on the VIP."
  type        = set(string)
}

variable "question" {
  description = "DNS query for the health check. Takes `name`, and optionally `type` (`SOA`)."
  type        = any

  validation {
    condition     = length(setsubtract(keys(var.question), local.question_keys)) == 0
    error_message = "question has no key ${join(" or ", setsubtract(keys(var.question), local.question_keys))}: use ${join(", ", local.question_keys)}."
  }

  validation {
    condition     = length(setsubtract(["name"], keys(var.question))) == 0
    error_message = "question requires name."
  }
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "Forwarding method: nat, dr or tunnel. With dr and tunnel, the name servers must have the VIP and must not reply to ARP for it."
  type        = string
  default     = "dr"
}

variable "track_service_weight" {
  description = "Added to a director's priority while a service is down on it, -253 to -1. To cause a failover, it must outweigh the difference between the priorities."
  type        = number
  default     = -60
}

variable "fail_open" {
  description = "`fail_open` of lvs_virtual_server. By default, the service fails open only if its check may be wrong."
  type        = any
  default     = null
}

variable "require_vip" {
  description = "Whether a server must also respond on the VIP to pass its check. Not supported with nat. By default, a derived probe tests the VIP."
  type        = bool
  default     = null
}

variable "recommended" {
  description = "Whether the directors derive [safe defaults](../../../docs/guides/guarantee.md#defaults), such as connection sync."
  type        = bool
  default     = true
  nullable    = false
}

variable "settings" {
  description = "Whether the module may create lvs_ipvs_settings, as `sysctls` requires. A director has one, so use false in a second module."
  type        = bool
  default     = true
}

variable "clients" {
  description = "Networks that may use the service, and an optional limit on each client's new connections. By default, all clients are accepted. Takes `allow` and `rate`, as in `lvs_virtual_server`."
  type        = any
  default     = null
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
