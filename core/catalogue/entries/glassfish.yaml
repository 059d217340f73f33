id: glassfish
title: GlassFish
category: Application servers
tags: [docker, application, GlassFish, Java]
description: Jakarta EE application server, administrator `admin`
licence: EPL-2.0
# Source: eclipse-ee4j/glassfish.docker, images/server/7.0.25.
image: ghcr.io/eclipse-ee4j/glassfish:7.0.25
predecessor: tutum/glassfish
note: Uses the Eclipse project's image instead of tutum's, which is no longer maintained
uses: [scope, administration, password]
application:
  env: {AS_ADMIN_PASSWORD: "${password}", BASH_ENV: /etc/glassfish-password.sh}
  files:
    # The image has the password `admin`, and its start script changes it from that at every start, which fails when
    # Docker restarts the container (eclipse-ee4j/glassfish.docker, images/server/7.0.25/docker-entrypoint.sh). Bash
    # reads this file before that script: it changes the password once, and the server never starts without the change.
    /etc/glassfish-password.sh: |
      password=$AS_ADMIN_PASSWORD
      unset AS_ADMIN_PASSWORD BASH_ENV
      if [ ! -f "$PATH_GF_HOME/password-changed" ]; then
        change=$(mktemp)
        printf 'AS_ADMIN_PASSWORD=admin\nAS_ADMIN_NEWPASSWORD=%s\n' "$password" > "$change"
        asadmin --interactive=false --passwordfile "$change" change-admin-password || exit 1
        printf 'AS_ADMIN_PASSWORD=%s\n' "$password" > "$AS_PASSWORD_FILE"
        mv "$change" "$PATH_GF_HOME/password-changed"
      fi
  resources: {requests: {cpu: 100m, memory: 384Mi}}
  ports: [{port: 8080, scope: "${scope}"}, {port: 8181, scope: "${scope}"}, {port: 4848, scope: "${administration}"}]
  probe: {kind: http, port: 8080, delay: 10, failures: 18}
reports:
  - {port: 8080, text: "http://{address}/"}
  - {port: 8181, text: "https://{address}/"}
  - {port: 4848, text: "https://{address}/ (administration)"}
