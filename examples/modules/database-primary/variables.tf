variable "name" {
  description = "Name of the VRRP instance, and prefix of the names of its checks."
  type        = string
  default     = "database"
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
}

variable "virtual_address" {
  description = "IPv4 or IPv6 VIP, with the prefix length of its subnet, such as 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "engine" {
  description = "postgresql, mysql (also for MariaDB) or redis."
  type        = string

  validation {
    condition     = contains(["postgresql", "mysql", "redis"], var.engine)
    error_message = "Use postgresql, mysql or redis."
  }
}

variable "port" {
  description = "Port of the database or its pooler on 127.0.0.1. Defaults to the engine's standard port."
  type        = number
  default     = null
}

variable "service_ports" {
  description = "Ports that clients use, if they differ from `port`. Status probes them on the VIP."
  type        = set(string)
  default     = null
}

variable "user" {
  description = "User that the check logs in as. It needs no privileges. Optional only for redis."
  type        = string
  default     = null
}

variable "password" {
  description = "Password of the user. It is stored in no plan or state."
  type        = string
  default     = null
  ephemeral   = true
}

variable "password_version" {
  description = "Set this with password, and change it to send a new one."
  type        = number
  default     = null
}

variable "recommended" {
  description = "Whether to use the recommended settings, which keep the VIP away from a former primary and from a host that is cut off, and reset the clients that it leaves behind."
  type        = bool
  default     = true
  nullable    = false
}
