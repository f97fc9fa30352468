# Nested inputs have the type "any", because Terraform silently drops a misspelled key when it converts to an object type.

locals {
  director_keys = ["address", "cloud_config", "dns_names"]
  ca_keys       = ["cert_pem", "private_key_pem"]
}

variable "directors" {
  description = "Directors, by their names in the provider block. Omit address if the platform assigns it. dns_names are added to the certificate, and cloud_config replaces the common one."
  type        = any

  validation {
    condition = alltrue([for d in values(var.directors) : length(setsubtract(keys(d), local.director_keys)) == 0])
    error_message = join("\n", flatten([
      for name, d in var.directors : [
        for key in setsubtract(keys(d), local.director_keys) :
        "directors[\"${name}\"] has no key ${key}: use ${join(", ", local.director_keys)}."
      ]
    ]))
  }

  validation {
    condition     = alltrue([for name in keys(var.directors) : can(regex("^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$", name))])
    error_message = "A director's name must be a host name: use letters, digits, dots and hyphens."
  }
  validation {
    condition     = alltrue([for d in var.directors : try(d.address, null) == null || can(cidrhost("${d.address}/32", 0))])
    error_message = "An address must be an IP address without a prefix length or port, such as 192.0.2.11."
  }
  validation {
    condition     = alltrue([for d in var.directors : try(d.cloud_config, null) == null || can(regex(local.not_yaml, d.cloud_config)) || can(keys(yamldecode(d.cloud_config)))])
    error_message = "A director's cloud_config must be a YAML mapping, or start with a cloud-init header such as ## template: jinja or #!. To locate a syntax error, run cloud-init schema --config-file FILE."
  }
}

variable "package_url" {
  description = "URL from which the hosts download the agent's deb or rpm package."
  type        = string

  validation {
    condition     = can(regex("^(https?|file)://\\S+$", var.package_url))
    error_message = "package_url must be an https://, http:// or file:// URL without white space."
  }
}

variable "package_sha256" {
  description = "SHA-256 checksum of that package."
  type        = string

  validation {
    condition     = can(regex("^[0-9a-fA-F]{64}$", var.package_sha256))
    error_message = "package_sha256 must have 64 hexadecimal digits: use filesha256(), or the first word that sha256sum prints."
  }
}

variable "cloud_config" {
  description = "Your own user data: cloud-config YAML, a Jinja template, a script, or another uncompressed cloud-init format. It takes effect before the agent starts."
  type        = string
  default     = null

  validation {
    condition     = var.cloud_config == null || can(regex(local.not_yaml, var.cloud_config)) || can(keys(yamldecode(var.cloud_config)))
    error_message = "cloud_config must be a YAML mapping, or start with a cloud-init header such as ## template: jinja or #!. To locate a syntax error, run cloud-init schema --config-file FILE."
  }
}

variable "ca" {
  description = "Existing CA that signs the directors' certificates. Defaults to a new one. Either key is stored in the Terraform state. Takes `cert_pem` and `private_key_pem`."
  type        = any
  default     = null

  validation {
    condition     = length(setsubtract(try(nonsensitive(keys(var.ca)), []), local.ca_keys)) == 0
    error_message = "ca has no key ${join(" or ", setsubtract(try(nonsensitive(keys(var.ca)), []), local.ca_keys))}: use ${join(", ", local.ca_keys)}."
  }

  validation {
    condition     = var.ca == null || can(var.ca.cert_pem) && can(var.ca.private_key_pem)
    error_message = "ca requires cert_pem and private_key_pem."
  }
}

variable "validity_days" {
  description = "Lifetime of the directors' certificates. Safari opens the status page only if it is at most 825."
  type        = number
  default     = 3650

  validation {
    condition     = var.validity_days >= 1 && var.validity_days <= 3650 && floor(var.validity_days) == var.validity_days
    error_message = "validity_days must be a whole number from 1 to 3650."
  }
}
