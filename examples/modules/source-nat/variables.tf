# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

variable "name" {
  description = "Name of the virtual server and of the VRRP instance."
  type        = string
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. The available director with the highest priority is active."
  type        = map(number)
}

variable "virtual_router_id" {
  description = "VRID, 1 to 255, unique on the network."
  type        = number
}

variable "virtual_address" {
  description = "VIP with its prefix length, IPv4 or IPv6. Real servers see it as the source of all connections."
  type        = string
}

variable "servers" {
  description = "Real servers on any routed network, by address and port: { \"198.51.100.21:80\" = { weight = 2 } }. Each takes `weight`, `backup` and the other settings of `servers` in `lvs_real_server_group`."
  type        = any
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "port" {
  description = "TCP port of the service. The real servers may use a different port."
  type        = number
  default     = 80
}

variable "health_check" {
  description = "health_check of lvs_virtual_server. By default, a server that accepts connections is healthy."
  type        = any
  default     = { tcp = {} }
}

variable "fail_open" {
  description = "`fail_open` of lvs_virtual_server. By default, the service fails open only if its check may be wrong."
  type        = any
  default     = null
}

variable "track_service_weight" {
  description = "Added to a director's priority while the service is down on it, -253 to 0. To cause a failover, it must outweigh the difference between the priorities. 0 disables tracking."
  type        = number
  default     = -60
}

variable "recommended" {
  description = "Whether the directors derive [safe defaults](../../../docs/guides/guarantee.md#defaults), such as connection sync."
  type        = bool
  default     = true
  nullable    = false
}

variable "settings" {
  description = "Whether the module turns on IP forwarding, and multicast sync with `recommended = false`. A director has one lvs_ipvs_settings, so use false in a second module."
  type        = bool
  default     = true
}

variable "clients" {
  description = "Networks that may use the service, and an optional limit on each client's new connections. By default, all clients are accepted. Takes `allow` and `rate`, as in `lvs_virtual_server`."
  type        = any
  default     = null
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
