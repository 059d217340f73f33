terraform {
  required_providers {
    proxmox = { source = "bpg/proxmox" }
  }
}

locals {
  servers = { one = "10.0.1.11", two = "10.0.1.12", three = "10.0.1.13" }
}

resource "proxmox_virtual_environment_download_file" "debian" {
  node_name    = "pve"
  datastore_id = "local"
  content_type = "import"
  url          = "https://cloud.debian.org/images/cloud/bookworm/latest/debian-12-generic-amd64.qcow2"
  overwrite    = false
}

resource "proxmox_virtual_environment_vm" "site" {
  for_each        = local.servers
  name            = "site-${each.key}"
  node_name       = "pve"
  stop_on_destroy = true
  cpu {
    cores = 2
    type  = "x86-64-v2-AES"
  }
  memory { dedicated = 4096 }
  disk {
    datastore_id = "local-lvm"
    import_from  = proxmox_virtual_environment_download_file.debian.id
    interface    = "virtio0"
    size         = 40
  }
  network_device { bridge = "vmbr0" }
  serial_device {}
  initialization {
    ip_config {
      ipv4 {
        address = "${each.value}/24"
        gateway = "10.0.1.1"
      }
    }
    user_account {
      username = "debian"
      keys     = [trimspace(file(pathexpand("~/.ssh/id_ed25519.pub")))]
    }
  }
}

output "machines" {
  value = { for name, vm in proxmox_virtual_environment_vm.site : name => { address = local.servers[name], user = "debian" } }
}
