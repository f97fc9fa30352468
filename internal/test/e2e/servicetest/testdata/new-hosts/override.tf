# The user data of d2 has no address, as on a platform that assigns them.
module "directors" {
  directors = { d1 = local.directors.d1, d2 = {} }
}
