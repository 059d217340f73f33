id: tomcat
title: Tomcat
category: Application servers
tags: [docker, application, Tomcat, Java]
description: Servlet container with its manager, user `admin`
licence: Apache-2.0
# No start script; the web applications are in webapps.dist (docker-library/tomcat, 11.0/jdk21/temurin-noble/Dockerfile).
image: tomcat:11.0-jdk21
predecessor: tutum/tomcat
note: Uses the project's image instead of tutum's, which is no longer maintained
uses: [password]
parameters:
  scope:
    kind: choice
    title: Scope
    help: who can connect; its manager has the same port, and gets the password over plain HTTP
    choices: [internal, cloud, public]
    default: internal
application:
  # By default, the manager accepts only connections from the machine itself.
  command:
    - sh
    - -c
    - >-
      cp -r webapps.dist/ROOT webapps.dist/manager webapps/ && sed -i '/RemoteCIDRValve/,/\/>/d;/RemoteAddrValve/,/\/>/d'
      webapps/manager/META-INF/context.xml && printf '<tomcat-users><user username="admin" password="%s"
      roles="manager-gui,manager-script"/></tomcat-users>\n' "$TOMCAT_PASS" > conf/tomcat-users.xml && exec catalina.sh run
  env: {TOMCAT_PASS: "${password}"}
  resources: {requests: {cpu: 50m, memory: 192Mi}}
  ports: [{port: 8080, scope: "${scope}"}]
  probe: {kind: http, port: 8080, failures: 12}
reports: [{port: 8080, text: "http://{address}/"}]
