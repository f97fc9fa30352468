variable "name" {
  description = "Name of the sync group, and prefix of the names of its VRRP instances."
  type        = string
  default     = "gateway"
}

variable "networks" {
  description = "Interface, VRID and IPv4 gateway address with its prefix length, by a name for each network."
  type        = map(object({
    interface         = string
    virtual_router_id = number
    virtual_address   = string
  }))
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "settings" {
  description = "Whether to enable IP forwarding. Set false if another resource is the lvs_ipvs_settings of these directors."
  type        = bool
  default     = true
}

variable "recommended" {
  description = "Sets yield_on, which moves the addresses away from a host that has lost its upstream router. It needs agents of 0.5.0 or later."
  type        = bool
  default     = false
  nullable    = false
}
