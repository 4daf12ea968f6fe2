resource "pleiad_cluster" "shop" {
  name    = "shop"
  project = pleiad_project.web.id
  type    = "kubernetes"
  image   = pleiad_image.k8s.name
  workers = 1
}
