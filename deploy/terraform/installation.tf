# What an operator adds to an empty installation. application.tf has a team's part.

terraform {
  required_version = ">= 1.11"
  required_providers {
    pleiad     = { source = "pleiad.local/pleiad/pleiad" }
    kubernetes = { source = "hashicorp/kubernetes", version = "3.1.0" }
    helm       = { source = "hashicorp/helm", version = "3.1.2" }
  }
}

variable "host_address" {
  description = "Address of a hypervisor, as for \"pleiad host create\"."
  type        = string
}

variable "host_password" {
  description = "Its password or trust token, if it needs one."
  type        = string
  default     = null
  ephemeral   = true
}

variable "network" {
  description = "A network of that host, and the addresses that Pleiad may assign in it."
  type        = object({ name = string, cidr = string, gateway = string, dns = list(string), first = string, last = string })
}

variable "images" {
  description = "Files of the node images."
  type        = object({ kubernetes = string, postgresql = string })
}

resource "pleiad_host" "first" {
  name     = "first"
  address  = var.host_address
  password = var.host_password
}

resource "pleiad_subnet" "nodes" {
  name        = "nodes"
  port_groups = [var.network.name]
  cidr        = var.network.cidr
  gateway     = var.network.gateway
  dns         = var.network.dns
  range_start = var.network.first
  range_end   = var.network.last
  depends_on  = [pleiad_host.first]
}

resource "pleiad_image" "node" {
  for_each   = var.images
  name       = each.key
  file       = each.value
  depends_on = [pleiad_host.first]
}

resource "pleiad_cluster_type" "offered" {
  for_each = var.images
  name     = each.key
  image    = pleiad_image.node[each.key].name
}

resource "pleiad_tenant" "acme" {
  name = "acme"
}

resource "pleiad_quota" "gold" {
  name   = "gold"
  tenant = pleiad_tenant.acme.name
  limits = { "vm.cpu" = 64, "vm.memory" = "64 GB" }
}

resource "pleiad_project" "web" {
  name   = "web"
  tenant = pleiad_tenant.acme.name
  quota  = pleiad_quota.gold.name
  limits = { "subdivide.percent" = 50 }
}
