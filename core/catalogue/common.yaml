# Shared parameters: an entry names them in `uses`.
scope:
  kind: choice
  title: Scope
  help: who can connect; `public` is everybody who can reach a gateway or the host
  choices: [internal, cloud, public]
  default: public
administration:
  kind: choice
  title: Administration
  help: who can connect to its administration port
  choices: [internal, cloud, public]
  default: internal
storage:
  title: Storage
  help: size of its data volume, for example 8Gi
  pattern: "[1-9][0-9]*(Mi|Gi|Ti)"
  default: 8Gi
password:
  kind: secret
  title: Password
  help: source of the password; by default, one is generated and stored with the environment's keys
host:
  title: Host name
  help: a name such as app.example.org, in a cluster; without one, it has a port of the gateways or the host
  pattern: "([a-z0-9-]+(\\.[a-z0-9-]+)+)?"
  default: ""
scheme:
  kind: choice
  title: Scheme
  help: how visitors reach the host name; `http` serves its login unencrypted, as behind a TLS proxy
  choices: [https, http]
  default: https
