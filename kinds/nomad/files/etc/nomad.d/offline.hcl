# This file is part of the image, so that no agent ever starts without it.
disable_update_check = true

client {
  options = {
    # These would call the metadata addresses of clouds.
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
  }
}
