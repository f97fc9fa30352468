variable "name" {
  description = "Name of the virtual server. The virtual routers are called NAME-outside and NAME-inside."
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

variable "outside" {
  description = "The network of the clients, and the address that they ask for."
  type = object({
    virtual_router_id = number
    virtual_address   = string
    interface         = optional(string, "eth0")
  })
}

variable "inside" {
  description = "The network of the real servers, and the address that is their default gateway."
  type = object({
    virtual_router_id = number
    virtual_address   = string
    interface         = optional(string, "eth1")
  })
}

variable "servers" {
  description = "The real servers, by address and port: { \"10.0.0.21:8080\" = { weight = 2 } }."
  type = map(object({
    weight = optional(number, 1)
    backup = optional(bool)
  }))
}

variable "port" {
  description = "Port of the service. NAT rewrites it to that of the real server."
  type        = number
  default     = 80
}

variable "health_check" {
  description = "health_check of lvs_virtual_server. Left out, a server that accepts connections is healthy."
  type        = any
  default     = { tcp = {} }
}

variable "settings" {
  description = "Whether the module has the directors forward packets and tell each other of connections. A director has such settings once: false for a second module."
  type        = bool
  default     = true
}

variable "fail_open" {
  description = "Keeps sending traffic to failing servers while none passes, or fewer than below_percent. Off by default."
  type = object({
    below_percent = optional(number)
  })
  default = null
}

variable "expire_nodest_conn" {
  description = "With `true`, a client that reconnects from the same port, as NFS and busy proxies do, leaves a dead server. `null` keeps the host's value. Requires `settings`."
  type        = bool
  default     = null
}
