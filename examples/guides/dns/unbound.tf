# Fails as soon as Unbound exits.
resource "lvs_check_script" "unbound_unit" {
  name = "unbound-unit"
  unit = "unbound.service"
}

# Fails if Unbound hangs. The query goes directly to its port.
resource "lvs_check_script" "unbound_query" {
  name = "unbound-query"
  dns  = { port = 5335, name = "localhost" }
  fall = 2
}
