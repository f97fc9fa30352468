# A check that logs in, for a cluster without an HTTP endpoint that identifies the writer.

variable "engine" {
  description = "postgresql, mysql (also for MariaDB) or redis. If set, the check logs in and queries the role, in place of `writer_check`."
  type        = string
  default     = null

  validation {
    condition     = var.engine == null ? true : contains(["postgresql", "mysql", "redis"], var.engine)
    error_message = "Use postgresql, mysql or redis."
  }

  validation {
    condition     = var.engine != null || alltrue([var.user == null, var.password_version == null, var.database == null])
    error_message = "user, password and database have no effect without engine. Set engine."
  }

  validation {
    condition     = try(var.writer_check.script, null) == null || alltrue([var.engine == null, var.tls == null])
    error_message = "writer_check.script replaces the module's check. Omit it, or omit engine and tls."
  }
}

variable "user" {
  description = "User that the check logs in as, with `engine`. It needs no privileges. Optional only for redis."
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

locals {
  login = merge(local.connection, {
    role                = "primary"
    user                = var.user
    password_wo         = var.password
    password_wo_version = var.password_version
  })
}
