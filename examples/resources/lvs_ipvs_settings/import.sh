# The ID is always "default".
terraform import lvs_ipvs_settings.all default
