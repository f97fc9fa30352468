# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  network_keys = ["interface", "virtual_address", "virtual_router_id"]
}

variable "name" {
  description = "Name of the sync group, and prefix of the names of its VRRP instances."
  type        = string
  default     = "gateway"
}

variable "networks" {
  description = "Interface, VRID and gateway address with its prefix length, by a name for each network. Each takes `interface`, `virtual_router_id` and `virtual_address`."
  type        = any

  validation {
    condition = alltrue([for network in values(var.networks) : length(setsubtract(keys(network), local.network_keys)) == 0])
    error_message = join("\n", flatten([
      for name, network in var.networks : [
        for key in setsubtract(keys(network), local.network_keys) :
        "networks[\"${name}\"] has no key ${key}: use ${join(", ", local.network_keys)}."
      ]
    ]))
  }

  validation {
    condition     = alltrue([for network in values(var.networks) : length(setsubtract(["interface", "virtual_router_id", "virtual_address"], keys(network))) == 0])
    error_message = "Each entry of networks requires interface, virtual_router_id and virtual_address."
  }
}

variable "additional_addresses" {
  description = "More IPv4 or IPv6 addresses with their prefix lengths, by network."
  type        = map(list(string))
  default     = {}
  nullable    = false

  validation {
    condition     = length(setsubtract(keys(var.additional_addresses), keys(var.networks))) == 0
    error_message = "Each key of additional_addresses must be a name in networks: ${join(", ", keys(var.networks))}."
  }
}

variable "interfaces" {
  description = "Interface of each director on which it differs, by network, such as `{ inside = { d2 = \"ens19\" } }`."
  type        = map(map(string))
  default     = {}
  nullable    = false

  validation {
    condition     = length(setsubtract(keys(var.interfaces), keys(var.networks))) == 0
    error_message = "Each key of interfaces must be a name in networks: ${join(", ", keys(var.networks))}."
  }

  validation {
    condition     = alltrue([for directors in var.interfaces : length(setsubtract(keys(directors), keys(var.priorities))) == 0])
    error_message = "Within each network, each key of interfaces must be a director in priorities: ${join(", ", keys(var.priorities))}."
  }
}

variable "unicast_addresses" {
  description = "Each director's own address, by network. Adverts on those networks use unicast instead of multicast."
  type        = map(map(string))
  default     = {}
  nullable    = false

  validation {
    condition     = length(setsubtract(keys(var.unicast_addresses), keys(var.networks))) == 0
    error_message = "Each key of unicast_addresses must be a name in networks: ${join(", ", keys(var.networks))}."
  }

  validation {
    condition     = alltrue([for directors in var.unicast_addresses : length(directors) == 0 || keys(directors) == keys(var.priorities)])
    error_message = "Within each network, the keys of unicast_addresses must be the directors in priorities: ${join(", ", keys(var.priorities))}."
  }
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
  description = "Moves the addresses away from a host that has lost its upstream router."
  type        = bool
  default     = true
  nullable    = false
}
