data "lvs_ipvs_table" "all" {}

check "no_unmanaged_services" {
  assert {
    condition = alltrue(flatten([
      for table in data.lvs_ipvs_table.all.directors : [for service in table.services : service.virtual_server != null]
    ]))
    error_message = "A director has IPVS services that the agent does not manage."
  }
}
