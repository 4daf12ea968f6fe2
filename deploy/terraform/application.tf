# A Kubernetes cluster, a database, and an application that gets a login for it.

variable "workers" {
  type    = number
  default = 1
}

resource "pleiad_cluster" "shop" {
  name    = "shop"
  project = pleiad_project.web.id
  type    = pleiad_cluster_type.offered["kubernetes"].name
  subnet  = pleiad_subnet.nodes.name
  workers = var.workers
  add_ons = { load-balancer = {} }
}

resource "pleiad_cluster" "orders" {
  name         = "orders"
  project      = pleiad_project.web.id
  type         = pleiad_cluster_type.offered["postgresql"].name
  subnet       = pleiad_subnet.nodes.name
  data_disk_gb = 2

  # This lets "destroy" leave nothing behind. For real data, remove it and set prevent_destroy.
  delete_volumes = true
}

resource "pleiad_cluster_login" "shop" {
  cluster_id = pleiad_cluster.orders.object_id
  name       = "shop"
}

# With a direct reference, OpenTofu would get no credential for a plan that changes the cluster.
locals {
  shop_id = pleiad_cluster.shop.object_id
}

ephemeral "pleiad_cluster_credential" "shop" {
  cluster_id = local.shop_id
}

provider "kubernetes" {
  host                   = ephemeral.pleiad_cluster_credential.shop.host
  cluster_ca_certificate = ephemeral.pleiad_cluster_credential.shop.cluster_ca_certificate
  token                  = ephemeral.pleiad_cluster_credential.shop.token
}

provider "helm" {
  kubernetes = {
    host                   = ephemeral.pleiad_cluster_credential.shop.host
    cluster_ca_certificate = ephemeral.pleiad_cluster_credential.shop.cluster_ca_certificate
    token                  = ephemeral.pleiad_cluster_credential.shop.token
  }
}

resource "kubernetes_secret_v1" "database" {
  metadata {
    name = "database"
  }
  data = {
    PGHOST     = regex("//([^:]+)", pleiad_cluster.orders.endpoint)[0]
    PGDATABASE = "app"
    PGUSER     = pleiad_cluster_login.shop.user
    PGPASSWORD = pleiad_cluster_login.shop.password
    CA         = pleiad_cluster_login.shop.ca_certificate
  }
}

resource "helm_release" "shop" {
  name  = "shop"
  chart = "${path.module}/chart"
  set   = [{ name = "secret", value = kubernetes_secret_v1.database.metadata[0].name }]
}

data "kubernetes_service_v1" "shop" {
  metadata {
    name = helm_release.shop.name
  }
}

output "url" {
  value = "http://${data.kubernetes_service_v1.shop.status[0].load_balancer[0].ingress[0].ip}"
}
