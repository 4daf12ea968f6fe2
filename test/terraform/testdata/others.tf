resource "pleiad_installation" "this" {
  cpu_overcommit = 2.1
  passwords      = { "ci@127.0.0.1:1" = "hunter6" }
  egress = {
    registry_mirrors = [{ registry = "docker.io", endpoints = ["https://mirror.example"] }]
    dns_zones        = { "corp.example" = ["10.0.0.2"] }
    ntp_servers      = ["time.corp.example"]
  }
}

resource "pleiad_flavor" "disks" {
  for_each = { root = "ephemeral-disk", ssd = "persistent-disk" }
  name     = each.key
  type     = each.value
  cost     = { (each.value) = 1 }
}

resource "pleiad_disk" "data" {
  name       = "data"
  project    = pleiad_project.web.id
  flavor     = pleiad_flavor.disks["ssd"].name
  size_gb    = 1
  depends_on = [pleiad_host.h1]
}

resource "pleiad_vm" "jump" {
  name        = "jump"
  project     = pleiad_project.web.id
  flavor      = pleiad_flavor.small.name
  image       = pleiad_image.k8s.name
  disk_flavor = pleiad_flavor.disks["root"].name
  disks       = { (pleiad_disk.data.name) = {} }
  metadata    = { snake_case = "<ü> 007: #1 😀" }
  user_data   = "#cloud-config\npassword: hunter1\n"
  environment = { API_KEY = "hunter2" }
}

resource "pleiad_image" "db" {
  name       = "db"
  file       = "db.tar"
  depends_on = [pleiad_subnet.net]
}

resource "pleiad_cluster_type" "db" {
  name  = "db"
  image = pleiad_image.db.name
}

resource "pleiad_cluster" "orders" {
  name           = "orders"
  project        = pleiad_project.web.id
  type           = pleiad_cluster_type.db.name
  flavor         = pleiad_flavor.small.name
  settings       = { Verbose = "yes" }
  delete_volumes = true
}

resource "pleiad_cluster_login" "apps" {
  for_each   = toset(["shop", "billing"])
  cluster_id = pleiad_cluster.orders.object_id
  name       = each.key
}

resource "pleiad_warm_pool" "spare" {
  name  = "spare"
  type  = "kubernetes"
  image = pleiad_image.k8s.name
  size  = 0
}

resource "pleiad_webhook" "chat" {
  name    = "chat"
  project = pleiad_project.web.id
  url     = "https://localhost:1/hunter3"
}
