# Stands in for a module that creates servers: terraform_data needs no provider plug-in.
resource "terraform_data" "server" {
  for_each = { one = 7, two = 8, three = 9 }
  input    = { public = "203.0.113.${each.value}", private = "10.0.0.${each.value}" }
}

output "machines" {
  value = {
    for name, server in terraform_data.server : name => {
      address      = server.output.public
      node_address = server.output.private
      user         = "debian"
      role         = name == "two" ? "control-plane" : "worker"
    }
  }
}

output "addresses" {
  value = [for server in terraform_data.server : server.output.public]
}

output "groups" {
  value = {
    control_plane = [terraform_data.server["one"].output.public]
    workers       = { two = terraform_data.server["two"].output.public }
  }
}

output "token" {
  value     = "canary"
  sensitive = true
}
