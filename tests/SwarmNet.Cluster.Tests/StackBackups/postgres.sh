#!/bin/bash
# PostgreSQL under pgbench goes through restic into a new lab, by the manual's script. Further arguments: POSTGRES-TAR RESTIC-FOLDER MANUAL
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
export PATH=$work/bin:$5:$PATH RESTIC_REPOSITORY=$work/repository RESTIC_PASSWORD=example RESTIC_CACHE_DIR=$work/cache
mkdir "$work/bin"
printf '#!/bin/sh\nexec %q -H %q "$@"\n' "$binary" "$(socket 1)" >"$work/bin/swarm"
sed -n '/^cat >.usr.local.sbin.backup-stack /,/^END/p' "$6" | sed '1d;$d' >"$work/bin/backup-stack"
chmod +x "$work"/bin/*
sql() { swarm exec shop_db.1 psql -Atc "$1"; }
has_rows() { [ "$(sql 'select count(*) from pgbench_history')" -ge "$1" ]; }
rows() { sql 'select * from pgbench_history' | sort; }

init
join 2 worker
swarm image import "$4" localhost/db
write_shop
sed -i 's,image: localhost/busybox,build: app,' compose.yaml
mkdir app
printf 'FROM localhost/busybox\nRUN head -c 9 /dev/urandom | base64 >/built\n' >app/Dockerfile
cat >compose.override.yaml <<'END'
services:
  web:
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    image: localhost/db
    command: [/usr/lib/postgresql/15/bin/psql, -h, db, -U, postgres, -c, create extension if not exists amcheck]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: localhost/db
    command:
      - sh
      - -ec
      - |
        chown postgres /data
        as_postgres='chroot --userspec postgres:postgres /'
        [ -e /data/PG_VERSION ] || { $$as_postgres initdb -k --no-locale && echo host all all all trust >>/data/pg_hba.conf; }
        exec $$as_postgres postgres -h '*' -k /tmp
    environment: {PGDATA: /data, PGHOST: 127.0.0.1, PGUSER: postgres, PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/usr/sbin"}
    stop_signal: SIGINT
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, pg_isready]}
volumes:
  rows:
END
commit
swarm up -q
write_data shop monday
built=$(inside shop_web 'cat /built')
swarm exec shop_db.1 pgbench -qis 2
swarm exec -d shop_db.1 pgbench -n -c 4 -R 200 -T 600
restic init -q
await has_rows 500
rows >../acknowledged
backup-stack shop
await has_rows $(($(rows | wc -l) + 1))

echo "# the lock of a killed restic does not keep the next run from its retention"
restic backup --stdin-from-command -- sleep 20 &>../killed &
has_lock() { [ -n "$(restic list locks --no-lock)" ]; }
await has_lock
kill -KILL $!
wait $! || true
timeout 120 backup-stack shop

echo "# a failed backup makes no snapshot"
saved=$(restic snapshots --json --path /shop.tar)
swarm service create -d --name shop_extra --replicas 0 -l com.docker.stack.namespace=shop --mount target=/data localhost/busybox true
says 1 "cannot include" backup-stack shop
same "$saved" "$(restic snapshots --json --path /shop.tar)"

"$binary" lab down --name "$lab"
"$binary" lab up --name "$lab" --nodes 1 >/dev/null
cd ..
mkdir fresh
git clone -q shop fresh/shop
rm -rf shop
swarm init --advertise-addr 10.77.0.11 >/dev/null
restic dump --path /shop.tar latest shop.tar | swarm stack restore -q -

swarm exec shop_db.1 pg_amcheck --heapallindexed --parent-check postgres
same "" "$(rows | comm -13 - acknowledged)"
same t "$(sql 'select (select sum(abalance) from pgbench_accounts) = (select sum(delta) from pgbench_history)')"
has_data shop monday
same "$built" "$(inside shop_web 'cat /built')"
cd fresh/shop
before=$(tasks shop)
swarm up --dry-run
swarm up -q
same "$before" "$(tasks shop)"

echo "# over a later version, whose secret stays in the history"
echo later >password
swarm up -q
restic dump --path /shop.tar latest shop.tar | says 0 "^Restored shop" swarm stack restore -q --replace -
same 0 "$(grep -c "value stays" "$work/said" || true)"
same 1 "$(grep -c "^warning: secret shop_password: it returns to a value" "$work/said")"
has_data shop monday
swarm stack rollback -q --old-secrets shop
same later "$(inside shop_web 'cat /run/secrets/password')"
