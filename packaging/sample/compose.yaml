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
    # --build builds it on the manager. A pipeline sets IMAGE to a registry's image instead.
    image: &image ${IMAGE:-localhost/shop}
    build: ./app
    secrets: [db_password]
    networks: [front, back]
    depends_on:
      migrate: {condition: service_completed_successfully} # a new version waits for its migrations
    healthcheck:
      interval: 5s
      start_period: 1m
      start_interval: 1s
    deploy:
      replicas: 2
      x-health-http: 8080/healthz
      update_config: {order: start-first, failure_action: rollback}
      rollback_config: {order: start-first}

  migrate:
    image: *image
    command: [sh, migrate.sh]
    secrets: [db_password]
    networks: [back]
    depends_on:
      db: {condition: service_healthy}
    deploy:
      mode: replicated-job
      restart_policy: {condition: none}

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

secrets:
  db_password: {external: true}
