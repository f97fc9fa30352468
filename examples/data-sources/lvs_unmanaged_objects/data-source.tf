data "lvs_unmanaged_objects" "all" {}

output "unmanaged" {
  value = [for o in data.lvs_unmanaged_objects.all.objects : "${o.type} ${o.import_id}, created by ${o.created_by}"]
}
