# Flask under gunicorn, a worker, a migration and PostgreSQL. It has the names of the sample, so the sample's shared-proxy.yaml fits it.
name: shop

x-app: &app
  image: localhost/shop
  build: ./app
  secrets: [db_login]
  networks: [back]
  depends_on: {migrate: {condition: service_completed_successfully}}

services:
  web:
    <<: *app
    # These workers keep connections alive, which gunicorn's default ones do not.
    command: [gunicorn, --bind, ":8080", --worker-class, gthread, --threads, "4", "web:app"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, python3, -Sc, "import http.client as h; c = h.HTTPConnection('127.0.0.1:8080'); c.request('GET', '/');
        assert c.getresponse().status == 200"]
      interval: 5s
      retries: 2
      start_period: 30s
      start_interval: 1s
    deploy:
      replicas: 3
      update_config: {order: start-first, failure_action: rollback}
      rollback_config: {order: start-first}

  worker:
    <<: *app
    command: [python3, worker.py]
    restart: unless-stopped
    healthcheck: {test: [CMD, python3, -c, "import shop; shop.query('select 1')"], interval: 5s, start_period: 1m, start_interval: 1s}
    deploy: {update_config: {order: start-first}}

  migrate:
    <<: *app
    command: [python3, migrate.py]
    restart: "no"
    depends_on: {db: {condition: service_healthy}}

  db:
    image: localhost/db
    environment: {PGDATA: /data, PGHOST: 127.0.0.1, PGUSER: postgres, PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/usr/sbin"}
    command:
      - sh
      - -ec
      - |
        chown postgres /data
        as_postgres='chroot --userspec postgres:postgres /'
        [ -e /data/PG_VERSION ] || { $$as_postgres initdb --no-locale && echo host all all all scram-sha-256 >>/data/pg_hba.conf; }
        exec $$as_postgres postgres -h '*' -k /tmp
    restart: unless-stopped
    stop_signal: SIGINT
    volumes: ["rows:/data"]
    networks: [back]
    healthcheck: {test: [CMD, pg_isready], interval: 5s, start_period: 2m, start_interval: 1s}
    deploy: {placement: {constraints: [node.role == manager]}}

networks:
  back: {internal: true}

volumes:
  rows:

secrets:
  db_login: {file: ./db_login}
