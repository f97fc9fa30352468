variable "name" {
  description = "Name of the virtual router."
  type        = string
}

variable "virtual_router_id" {
  description = "VRID, 1 to 255, unused by others on this network."
  type        = number
}

variable "virtual_addresses" {
  description = "Virtual IPv4 addresses of the services, with the prefix length of their network: [\"192.0.2.100/24\"]."
  type        = list(string)
}

variable "priorities" {
  description = "The directors that take part, each with a priority of its own, 1 to 254: the highest that is alive is active."
  type        = map(number)
}

variable "track_service_weight" {
  description = "Added to a director's priority while any one service is down there, -253 to 0. Use more than the distance between the priorities, such as -60. 0 tracks nothing."
  type        = number
  default     = 0
}

variable "services" {
  description = "The services by name. Only port and servers, by address and port, are needed."
  type = map(object({
    port           = number
    servers        = set(string)
    address        = optional(string)
    protocol       = optional(string, "tcp")
    scheduler      = optional(string, "wlc")
    persistence    = optional(string)
    http_path      = optional(string)
    check_interval = optional(string, "2s")
    fail_open      = optional(object({ below_percent = optional(number) }))
  }))
}

variable "interface" {
  description = "Network interface of the directors that carries the virtual addresses."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "nat, dr or tunnel. For dr and tunnel the real servers hold the virtual addresses, too, and do not answer ARP for them."
  type        = string
  default     = "dr"
}

variable "require_vip" {
  description = "Whether a server must also respond on the VIP to pass its check. Recommended with dr and tunnel; not supported with nat."
  type        = bool
  default     = false
}
