resource "pleiad_zone" "east" {
  name = "east"
}

resource "pleiad_host" "h1" {
  name    = "h1"
  address = "h1"
  driver  = "sim"
  zone    = pleiad_zone.east.name
}

resource "pleiad_subnet" "net" {
  name        = "net"
  port_groups = ["vmnet"]
  cidr        = "100.64.0.0/18"
  gateway     = "100.64.0.1"
  dns         = ["100.64.0.2"]
  depends_on  = [pleiad_host.h1]
}

resource "pleiad_image" "k8s" {
  name       = "k8s"
  file       = "k8s.tar"
  depends_on = [pleiad_subnet.net]
}

resource "pleiad_flavor" "small" {
  name = "small"
  cost = { "vm.cpu" = 1, "vm.memory" = "2048MB" }
}

resource "pleiad_tenant" "acme" {
  name = "acme"
}

resource "pleiad_quota" "gold" {
  name   = "gold"
  tenant = pleiad_tenant.acme.name
  limits = { "vm.memory" = "100 GB" }
}

resource "pleiad_project" "web" {
  name   = "web"
  tenant = pleiad_tenant.acme.name
  quota  = pleiad_quota.gold.name
  limits = { "subdivide.percent" = 50 }
  roles  = { vic = ["Viewer"] }
}
