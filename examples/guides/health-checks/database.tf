variable "database_password" {
  type      = string
  ephemeral = true # never stored in the plan or state
}

# Only the primary gets connections.
resource "lvs_virtual_server" "primary" {
  name              = "primary"
  address           = "192.0.2.119"
  port              = 5432
  forwarding_method = "dr"
  on_failure        = "remove" # a demoted server loses its open connections too
  health_check = {
    postgresql = { user = "lvs", password_wo = var.database_password, password_wo_version = 1, role = "primary" }
  }
}
