id: wordpress
title: WordPress
category: Applications
tags: [docker, application, WordPress, blog, CMS]
description: Blog and website, with MariaDB; it updates itself in its volume
licence: GPL-2.0-or-later
# Under the name docker-ensure-installed.sh, its start script fills an empty volume before any command, and its
# wp-config.php reads these variables (docker-library/wordpress, docker-entrypoint.sh and wp-config-docker.php).
image: wordpress:7.2-apache
former_images: ["wordpress:7.1-apache"]
uses: [host, scheme, scope, storage, password]
parameters:
  database: {kind: application, entry: mariadb, title: Database, help: a MariaDB for it alone}
  user: {title: User, help: name of the administrator, default: admin, pattern: "[a-z][a-z0-9_.-]{0,30}"}
application:
  entrypoint: [docker-ensure-installed.sh]
  command: [sh, -ec, 'su www-data -s /bin/sh -c "php /usr/local/share/install.php"; unset ADMIN_PASSWORD; exec apache2-foreground']
  env:
    ADMIN_USER: "${user}"
    ADMIN_PASSWORD: "${password}"
    SITE_URL: "${host-url}"
    WORDPRESS_DB_HOST: {kind: connection, application: "${database}", port: 3306, part: "host:port"}
    WORDPRESS_DB_NAME: wordpress
    WORDPRESS_DB_USER: root
    WORDPRESS_DB_PASSWORD: {kind: shared, application: "${database}", variable: MARIADB_ROOT_PASSWORD}
    # Otherwise it would send all visitors to the address that it was installed with.
    WORDPRESS_CONFIG_EXTRA: >-
      define('WP_HOME', getenv('SITE_URL') ?: 'http://' . ($_SERVER['HTTP_HOST'] ?? 'localhost'));
      define('WP_SITEURL', WP_HOME);
  files:
    # The image has no php.ini, and PHP's own limit is 2 MB (docker-library/wordpress#975).
    /usr/local/etc/php/conf.d/uploads.ini: |
      upload_max_filesize = 128M
      post_max_size = 136M
      memory_limit = 256M
    # The image creates no database, and would let the first visitor become the administrator.
    # The calls are those of WordPress' wp-admin/install.php.
    /usr/local/share/install.php: |
      <?php
      mysqli_report(MYSQLI_REPORT_ERROR | MYSQLI_REPORT_STRICT);
      [$host, $port] = explode(':', getenv('WORDPRESS_DB_HOST')) + [1 => 3306];
      $server = new mysqli($host, getenv('WORDPRESS_DB_USER'), getenv('WORDPRESS_DB_PASSWORD'), null, (int) $port);
      $server->query('CREATE DATABASE IF NOT EXISTS `' . getenv('WORDPRESS_DB_NAME') . '`');

      define('WP_INSTALLING', true);
      function wp_new_blog_notification() {}
      require 'wp-load.php';
      require ABSPATH . 'wp-admin/includes/upgrade.php';
      if (!is_blog_installed()) {
          $name = getenv('ADMIN_USER');
          wp_install('WordPress', $name, "$name@localhost.localdomain", true, '', wp_slash(getenv('ADMIN_PASSWORD')));
      }
  resources: {requests: {cpu: 50m, memory: 128Mi}}
  ports: [{port: 80, scope: "${scope}", host: "${host-name}", https_only: "${host-https}"}]
  volumes: {/var/www/html: {kind: claim, claim: "${component}-${name}", size: "${storage}"}}
  # Its pages redirect to the site's address. Apache starts only after the database has answered.
  probe: {kind: tcp, port: 80, period: 5, failures: 24}
reports: [{port: 80, text: "http://{address}/"}]
