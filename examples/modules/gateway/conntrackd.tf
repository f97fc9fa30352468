variable "conntrackd" {
  description = "Whether the routers replicate their connections with the units of the gateway guide. Status then reports when conntrackd is down or receives nothing, and `preempt_delay` defaults to `10s`."
  type        = bool
  default     = false
  nullable    = false
}

locals {
  # A router that has booted must fetch the connections before it takes the addresses back.
  preempt_delay = var.conntrackd && var.preempt != false ? "10s" : null

  # Status reports broken replication, but this weight is too small to move the addresses. The router still forwards, and a
  # move would break the connections that have not been replicated.
  track_conntrackd = { for check in concat(lvs_check_script.conntrackd, lvs_check_script.conntrackd_link) : check.name => { weight = -1, proves_service = false } }

  # That weight is intentional, but the caller's own trackers keep their warnings.
  tracks_only_conntrackd = var.conntrackd && var.track_scripts == null && var.track_interfaces == null
  meant                  = local.tracks_only_conntrackd ? setunion(coalesce(var.meant, []), ["weight_too_small", "weight_without_preempt"]) : var.meant
}

resource "lvs_check_script" "conntrackd" {
  count     = var.conntrackd ? 1 : 0
  name      = "${var.name}-conntrackd"
  unit      = "conntrackd.service"
  directors = keys(var.priorities)
}

resource "lvs_check_script" "conntrackd_link" {
  count     = var.conntrackd ? 1 : 0
  name      = "${var.name}-conntrackd-link"
  unit      = "conntrackd-link.service"
  directors = keys(var.priorities)
}
