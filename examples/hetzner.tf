terraform {
  required_providers {
    hcloud = { source = "hetznercloud/hcloud" }
  }
}

locals {
  servers = { one = "10.0.1.11", two = "10.0.1.12", three = "10.0.1.13" }
}

resource "hcloud_ssh_key" "site" {
  name       = "site"
  public_key = file(pathexpand("~/.ssh/id_ed25519.pub"))
}

resource "hcloud_network" "site" {
  name     = "site"
  ip_range = "10.0.0.0/16"
}

resource "hcloud_network_subnet" "site" {
  network_id   = hcloud_network.site.id
  type         = "cloud"
  network_zone = "eu-central"
  ip_range     = "10.0.1.0/24"
}

resource "hcloud_server" "site" {
  for_each    = local.servers
  name        = "site-${each.key}"
  image       = "debian-12"
  server_type = "cx23"
  location    = "nbg1"
  ssh_keys    = [hcloud_ssh_key.site.id]
  network {
    subnet_id = hcloud_network_subnet.site.id
    ip        = each.value
    alias_ips = []
  }
}

output "machines" {
  value = {
    for name, server in hcloud_server.site :
    name => { address = server.ipv4_address, node_address = local.servers[name], user = "root" }
  }
}
