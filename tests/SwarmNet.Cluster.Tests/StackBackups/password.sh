#!/bin/bash
# PostgreSQL's password is rotated by the guide's commands while clients keep logging in. Further arguments: POSTGRES-TAR GUIDE
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
ask() { swarm exec shop_db.1 psql -Atc "$1"; }
has_visits() { [ "$(ask "select count(*) from visits where login = '$1'")" -ge 5 ]; }
database() { swarm service ps -q shop_db; }

init
swarm image import "$4" localhost/db
echo shop_first:sesame >db_login
cat >compose.yaml <<'END'
x-postgres: &postgres
  image: localhost/db
  environment: {PGDATA: /data, PGHOST: 127.0.0.1, PGUSER: postgres, PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/usr/sbin"}
services:
  db:
    <<: *postgres
    command:
      - sh
      - -ec
      - |
        chown postgres /data
        as_postgres='chroot --userspec postgres:postgres /'
        [ -e /data/PG_VERSION ] || { $$as_postgres initdb --no-locale && echo host all all all scram-sha-256 >>/data/pg_hba.conf; }
        exec $$as_postgres postgres -h '*' -k /tmp
    stop_signal: SIGINT
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, pg_isready], interval: 1s, start_period: 2m}
  web:
    <<: *postgres
    command:
      - sh
      - -c
      - |
        while sleep 0.2; do
          psql "postgresql://$$(cat /run/secrets/db_login)@db/postgres" -qc 'insert into visits values (session_user)' || echo LOST
        done
    stop_signal: SIGKILL
    secrets: [db_login]
    depends_on: {db: {condition: service_healthy}}
    healthcheck: {test: 'psql "postgresql://$$(cat /run/secrets/db_login)@db/postgres" -c "select 1"', interval: 1s, start_period: 1m}
    deploy: {replicas: 2, update_config: {order: start-first}}
volumes:
  rows:
secrets:
  db_login: {file: ./db_login}
END
swarm up -q db
ask "create role shop; create table visits (login text); alter table visits owner to shop;
    create role shop_first login password 'sesame' in role shop"
swarm up -q
await has_visits shop_first
before=$(database)

run_section "$5" "Rotate its password"
login=$(cut -d: -f1 db_login)
await has_visits "$login"
same "$login" "$(ask "select rolname from pg_roles where rolname like 'shop\_%'")"
same "$before" "$(database)"
same 0 "$(swarm service logs shop_web 2>&1 | grep -c LOST)"

echo "# the project's file has the new login, so deploying it changes nothing"
running=$(tasks shop)
swarm up -q
same "$running" "$(tasks shop)"
