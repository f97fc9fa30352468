variable "plan_id" {
  type    = string
  default = null
}

provider "lvs" {
  plan_id = var.plan_id
}
