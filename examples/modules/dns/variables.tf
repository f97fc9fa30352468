variable "name" {
  description = "Name of the virtual router. The virtual servers are called NAME-udp and NAME-tcp."
  type        = string
  default     = "dns"
}

variable "virtual_router_id" {
  description = "VRID, 1 to 255, unused by others on this network."
  type        = number
}

variable "virtual_address" {
  description = "Virtual IPv4 address of the service, with the prefix length of its network: 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "The directors that take part, each with a priority of its own, 1 to 254: the highest that is alive is active."
  type        = map(number)
}

variable "name_servers" {
  description = "Addresses of the name servers. They answer on port 53, at these and at the virtual address."
  type        = set(string)
}

variable "question" {
  description = "What a healthy name server answers."
  type = object({
    name = string
    type = optional(string, "SOA")
  })
}

variable "interface" {
  description = "Network interface of the directors that carries the virtual address."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "nat, dr or tunnel. For dr and tunnel the name servers hold the virtual address, too, and do not answer ARP for it."
  type        = string
  default     = "dr"
}

variable "track_service_weight" {
  description = "Added to a director's priority while a service is down there, -253 to -1. It has to be more than the distance between the priorities."
  type        = number
  default     = -60
}

variable "fail_open" {
  description = "Keeps sending traffic to failing servers while none passes, or fewer than below_percent. Off by default."
  type = object({
    below_percent = optional(number)
  })
  default = null
}

variable "require_vip" {
  description = "Whether a server must also respond on the VIP to pass its check. Recommended with dr and tunnel; not supported with nat."
  type        = bool
  default     = false
}
