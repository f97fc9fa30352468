variable "name" {
  description = "Name of the virtual router and of the virtual server."
  type        = string
}

variable "virtual_router_id" {
  description = "VRID, 1 to 255, unused by others on this network."
  type        = number
}

variable "virtual_address" {
  description = "Virtual IPv4 address of the writer, with the prefix length of its network: 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "The directors that take part, each with a priority of its own, 1 to 254: the highest that is alive is active."
  type        = map(number)
}

variable "track_service_weight" {
  description = "Added to a director's priority while the service is down there, -253 to 0. Use more than the distance between the priorities, such as -60. 0 tracks nothing."
  type        = number
  default     = 0
}

variable "servers" {
  description = "The database servers, by address and port: [\"192.0.2.21:5432\", \"192.0.2.22:5432\"]. If two say that they are the writer, the first counts."
  type        = list(string)
}

variable "port" {
  description = "Port of the service. For dr and tunnel it is that of the servers."
  type        = number
  default     = 5432
}

variable "writer_check" {
  description = "Who is the writer: the server that answers this path with 2xx, as Patroni does, or for which this lvs_check_script succeeds."
  type = object({
    path   = optional(string, "/primary")
    port   = optional(number, 8008)
    script = optional(string)
  })
  default = {}
}

variable "interface" {
  description = "Network interface of the directors that carries the virtual address."
  type        = string
  default     = "eth0"
}

variable "forwarding_method" {
  description = "nat, dr or tunnel. For dr and tunnel the servers hold the virtual address, too, and do not answer ARP for it."
  type        = string
  default     = "dr"
}

variable "require_vip" {
  description = "Whether a server must also respond on the VIP to pass its check. Recommended with dr and tunnel; not supported with nat."
  type        = bool
  default     = false
}
