id: glassfish
title: GlassFish
category: Application servers
tags: [docker, application, GlassFish, Java]
description: Jakarta EE application server, administrator `admin`
licence: EPL-2.0
image: ghcr.io/eclipse-ee4j/glassfish:7.0.25
predecessor: tutum/glassfish
note: Uses the Eclipse project's image instead of tutum's, which is no longer maintained
uses: [scope, password]
application:
  env: {ADMIN_PASSWORD: "${password}"}
  resources: {requests: {cpu: 100m, memory: 384Mi}}
  ports: [{port: 8080, scope: "${scope}"}, {port: 8181, scope: "${scope}"}, {port: 4848, scope: "${scope}"}]
  probe: {kind: http, port: 8080, delay: 10, failures: 18}
reports:
  - {port: 8080, text: "http://{address}/"}
  - {port: 8181, text: "https://{address}/"}
  - {port: 4848, text: "https://{address}/ (administration)"}
