# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

variable "name" {
  description = "Name of the VRRP instance and of the virtual server."
  type        = string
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

variable "servers" {
  description = "Real servers by address and port, such as { \"192.0.2.21:80\" = { weight = 2 } }. Each takes `weight`, `backup` and the other settings of `servers` in `lvs_real_server_group`."
  type        = any
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "track_service_weight" {
  description = "Added to a director's priority while the service is down on it, -253 to 0. To cause a failover, it must outweigh the difference between the priorities. 0 disables tracking."
  type        = number
  default     = -60
}

variable "port" {
  description = "Port of the service."
  type        = number
  default     = 80
}

variable "protocol" {
  description = "Protocol of the service: tcp, udp or sctp."
  type        = string
  default     = "tcp"
}

variable "scheduler" {
  description = "IPVS scheduler. Defaults to `wrr`, or to `wlc` with `recommended = false`."
  type        = string
  default     = null
}

variable "forwarding_method" {
  description = "Forwarding method: nat, dr or tunnel. With dr and tunnel, the real servers must have the VIP and must not reply to ARP for it."
  type        = string
  default     = "dr"
}

variable "health_check" {
  description = "health_check of lvs_virtual_server. By default, a server that accepts connections is healthy."
  type        = any
  default     = { tcp = {} }
}

variable "drain_timeout" {
  description = "Maximum time to wait for the connections of a removed server to close."
  type        = string
  default     = "30s"
}

variable "persistence" {
  description = "persistence of lvs_virtual_server: sends a client's connections to the same server. Takes `timeout` and `prefix_length`."
  type        = any
  default     = null
}

variable "quorum" {
  description = "Minimum total weight of healthy servers for the service to be up. Takes `weight` and `hysteresis`."
  type        = any
  default     = null
}

variable "sorry_server" {
  description = "Server that receives traffic while the service is below quorum. Takes `address` and `port`."
  type        = any
  default     = null
}

variable "fail_open" {
  description = "`fail_open` of lvs_virtual_server. By default, the service fails open only if its check may be wrong."
  type        = any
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
