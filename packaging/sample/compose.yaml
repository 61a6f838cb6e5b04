# A web application with PostgreSQL, behind Caddy, which gets its certificate by ACME.
# It needs the variable DOMAIN and the secret db_password. The manual's HTTPS tutorial deploys it.
services:
  proxy:
    image: caddy:2
    # Every node answers, and Caddy sees the client's address. It has no health check, because the ports would then
    # still be closed when the certificate authority calls back.
    ports: ["80:80", "443:443"]
    environment:
      DOMAIN: ${DOMAIN:?set it to the DNS name of your hosts}
      ACME_CA: ${ACME_CA:-https://acme-v02.api.letsencrypt.org/directory}
    configs: [{source: caddyfile, target: /etc/caddy/Caddyfile}]
    volumes: ["certificates:/data"]
    networks: [front]
    deploy:
      x-volume-policy: follow # one replica, whose certificates move with it

  web:
    # Put your own image here. This one has all that app.pl needs.
    image: postgres:17
    entrypoint: [perl, /app.pl]
    user: postgres
    environment:
      GREETING: ${GREETING:-Hello}
    configs: [{source: app, target: /app.pl}]
    secrets: [db_password]
    networks: [front, back]
    depends_on:
      db: {condition: service_healthy}
    healthcheck:
      test: [CMD, perl, /app.pl, check]
      interval: 5s
    deploy:
      replicas: 2
      update_config: {order: start-first, failure_action: rollback}

  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    networks: [back]
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, postgres]
      interval: 5s
      start_period: 2m
    deploy:
      x-volume-policy: follow # it never starts without its data

networks:
  front:
  back: {internal: true}

volumes:
  certificates:
  data:

configs:
  caddyfile: {file: ./Caddyfile}
  app: {file: ./app.pl}

secrets:
  db_password: {external: true}
