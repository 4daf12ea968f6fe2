resource "pleiad_cluster" "orders" {
  name           = "orders"
  project        = "acme/web"
  type           = "db"
  flavor         = "small"
  delete_volumes = true
}

resource "pleiad_cluster_login" "shop" {
  cluster_id = pleiad_cluster.orders.object_id
  name       = "shop"
}
