# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  nested_keys = ["clients", "fail_open", "health_check", "notify", "persistence", "quorum", "sorry_server", "source_nat", "timeouts", "tunnel"]
  service_keys = sort(concat(local.nested_keys, [
    "additional_ports", "address", "check_interval", "directors", "drain_timeout", "family", "firewall_mark", "follow", "forwarding_method",
    "http_path", "initial_state", "meant", "on_failure", "one_packet", "port", "protocol", "recommended", "scheduler", "scheduler_flags",
    "servers", "slow_start",
  ]))
}

variable "name" {
  description = "Name of the VRRP instance."
  type        = string
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
}

variable "virtual_addresses" {
  description = "VIPs of the services, with the prefix length of their subnet, such as [\"192.0.2.100/24\", \"2001:db8::100/64\"]. Without an IPv4 one, the first must be link-local."
  type        = list(string)
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "track_service_weight" {
  description = "Added to a director's priority while any service is down on it, -253 to 0. To cause a failover, it must outweigh the difference between the priorities. 0 disables tracking. Defaults to -60, or to 0 with `recommended = false`."
  type        = number
  default     = null
}

variable "services" {
  description = "Services by name. Each has `servers`, and any attribute of `lvs_virtual_server` except `name`. `servers` is a list of address:port, or a map with the settings of `servers` in `lvs_real_server_group`. `address` defaults to the first VIP. `persistence` may be only a timeout, and `http_path` and `check_interval` (`2s`) adjust the default `health_check`."
  type        = any

  validation {
    condition = alltrue([for service in values(var.services) : length(setsubtract(keys(service), local.service_keys)) == 0])
    error_message = join("\n", flatten([
      for name, service in var.services : [
        for key in setsubtract(keys(service), local.service_keys) :
        "services[\"${name}\"] has no key ${key}: use ${join(", ", local.service_keys)}."
      ]
    ]))
  }

  validation {
    condition     = alltrue([for service in values(var.services) : contains(keys(service), "servers") && length(setintersection(["port", "firewall_mark"], keys(service))) > 0])
    error_message = "Each entry of services requires servers, and port or firewall_mark."
  }

  validation {
    condition     = alltrue([for service in values(var.services) : !contains(keys(service), "health_check") || length(setintersection(["http_path", "check_interval"], keys(service))) == 0])
    error_message = "An entry of services with health_check cannot have http_path or check_interval: use health_check.http.path and health_check.interval."
  }
}

variable "interface" {
  description = "Network interface for the VIPs."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "Forwarding method: nat, dr or tunnel. With dr and tunnel, the real servers must have the VIPs and must not reply to ARP for them."
  type        = string
  default     = "dr"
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
