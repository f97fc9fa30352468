# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  network_keys = ["interface", "unicast_addresses", "virtual_address", "virtual_router_id"]
}

variable "name" {
  description = "Name of the virtual server. The VRRP instances are named NAME-outside and NAME-inside."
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

variable "outside" {
  description = "VRID, VIP and interface on the client-facing network. Takes `virtual_router_id`, `virtual_address`, and optionally `interface` (`eth0`) and `unicast_addresses` by director."
  type        = any

  validation {
    condition     = length(setsubtract(keys(var.outside), local.network_keys)) == 0
    error_message = "outside has no key ${join(" or ", setsubtract(keys(var.outside), local.network_keys))}: use ${join(", ", local.network_keys)}."
  }

  validation {
    condition     = length(setsubtract(["virtual_router_id", "virtual_address"], keys(var.outside))) == 0
    error_message = "outside requires virtual_router_id and virtual_address."
  }

  validation {
    condition     = length(setsubtract(try(keys(var.outside.unicast_addresses), []), keys(var.priorities))) == 0
    error_message = "Each key of outside.unicast_addresses must be a director in priorities: ${join(", ", keys(var.priorities))}."
  }
}

variable "inside" {
  description = "VRID, VIP and interface on the real servers' network. This VIP is their default gateway. Takes `virtual_router_id`, `virtual_address`, and optionally `interface` (`eth1`) and `unicast_addresses` by director."
  type        = any

  validation {
    condition     = length(setsubtract(keys(var.inside), local.network_keys)) == 0
    error_message = "inside has no key ${join(" or ", setsubtract(keys(var.inside), local.network_keys))}: use ${join(", ", local.network_keys)}."
  }

  validation {
    condition     = length(setsubtract(["virtual_router_id", "virtual_address"], keys(var.inside))) == 0
    error_message = "inside requires virtual_router_id and virtual_address."
  }

  validation {
    condition     = length(setsubtract(try(keys(var.inside.unicast_addresses), []), keys(var.priorities))) == 0
    error_message = "Each key of inside.unicast_addresses must be a director in priorities: ${join(", ", keys(var.priorities))}."
  }
}

variable "servers" {
  description = "Real servers by address and port, such as { \"10.0.0.21:8080\" = { weight = 2 } }. Each takes `weight`, `backup` and the other settings of `servers` in `lvs_real_server_group`."
  type        = any
}

variable "port" {
  description = "Port of the service. NAT rewrites it to the real server's port."
  type        = number
  default     = 80
}

variable "health_check" {
  description = "health_check of lvs_virtual_server. By default, a server that accepts connections is healthy."
  type        = any
  default     = { tcp = {} }
}

variable "settings" {
  description = "Whether the module turns on IP forwarding, and multicast sync with `recommended = false`. A director has one lvs_ipvs_settings, so use false in a second module."
  type        = bool
  default     = true
}

variable "fail_open" {
  description = "`fail_open` of lvs_virtual_server. By default, the service fails open only if its check may be wrong."
  type        = any
  default     = null
}

variable "expire_nodest_conn" {
  description = "Whether to move clients that reuse their source port, such as NFS and busy proxies, off a failed server. By default, `recommended` derives it. Requires `settings`."
  type        = bool
  default     = null
}

variable "recommended" {
  description = "Whether the directors derive [safe defaults](../../../docs/guides/guarantee.md#defaults), such as connection sync."
  type        = bool
  default     = true
  nullable    = false
}

variable "clients" {
  description = "Networks that may use the service, and an optional limit on each client's new connections. By default, all clients are accepted. Takes `allow` and `rate`, as in `lvs_virtual_server`."
  type        = any
  default     = null
}
