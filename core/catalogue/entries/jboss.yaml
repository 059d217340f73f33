id: jboss
title: JBoss
category: Application servers
tags: [docker, application, JBoss, WildFly, Java]
description: The WildFly application server, administrator `admin`
licence: Apache-2.0
# No start script; it runs as the owner of /opt/jboss/wildfly (wildfly/wildfly-container, Dockerfile; the tags are in
# .github/workflows/publish-release.yml).
image: quay.io/wildfly/wildfly:41.0.0.Final-jdk21
former_images: ["quay.io/wildfly/wildfly:35.0.1.Final-jdk21"]
predecessor: tutum/jboss
note: JBoss AS has been called WildFly since version 8
uses: [scope, administration, password]
application:
  # The file holds MD5(user:realm:password), computed by shell built-ins, so that no process shows the password.
  command:
    - sh
    - -c
    - >-
      cd /opt/jboss/wildfly/standalone/configuration
      && printf 'admin=%s\n' "$(printf 'admin:ManagementRealm:%s' "$JBOSS_PASS" | md5sum | cut -c1-32)" >> mgmt-users.properties
      && exec /opt/jboss/wildfly/bin/standalone.sh -b 0.0.0.0 -bmanagement 0.0.0.0
  env: {JBOSS_PASS: "${password}"}
  resources: {requests: {cpu: 100m, memory: 384Mi}}
  ports: [{port: 8080, scope: "${scope}"}, {port: 9990, scope: "${administration}"}]
  probe: {kind: http, port: 8080, delay: 5, failures: 18}
reports:
  - {port: 8080, text: "http://{address}/"}
  - {port: 9990, text: "http://{address}/ (administration)"}
