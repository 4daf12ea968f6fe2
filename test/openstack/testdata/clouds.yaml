clouds:
  openstack:
    auth:
      auth_url: ${KEYSTONE_URL}/v3
      application_credential_id: "${CREDENTIAL}"
      application_credential_secret: "${SECRET}"
    region_name: "one"
    interface: "public"
    identity_api_version: 3
    auth_type: "v3applicationcredential"
