# Two new hosts with HAProxy, and a VIP for them.

terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

locals {
  directors = {
    d1 = { address = "192.0.2.11" }
    d2 = { address = "192.0.2.12" }
  }
}

module "directors" {
  source = "../modules/cloud-init"

  directors      = local.directors
  package_url    = var.package_url
  package_sha256 = var.package_sha256
  cloud_config   = file("${path.module}/haproxy.yaml")
}

# Use your platform's VM resource here. This one delegates to a script.
resource "terraform_data" "vm" {
  for_each         = local.directors
  input            = var.vm_script
  triggers_replace = module.directors.user_data[each.key]

  provisioner "local-exec" {
    command     = "${self.input} create ${each.key} ${each.value.address}"
    environment = { USER_DATA = module.directors.user_data[each.key] }
  }
  provisioner "local-exec" {
    when    = destroy
    command = "${self.input} destroy ${each.key}"
  }

  # Ignore the attribute with the user data, so that a renewed certificate or a new package replaces no VM.
  lifecycle {
    ignore_changes = [triggers_replace]
  }
}

provider "lvs" {
  directors = { for name, d in local.directors : name => {
    endpoint = "https://${d.address}:8443"
    host_id  = terraform_data.vm[name].id
  } }
  ca_cert_pem = module.directors.ca_cert_pem
  token       = module.directors.token
}

module "proxy" {
  source = "../modules/proxy-pair"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  interface         = var.interface
  priorities        = { d1 = 150, d2 = 100 }
  unit              = "haproxy.service"
}

output "bundles" {
  value     = module.directors.bundles
  sensitive = true
}
