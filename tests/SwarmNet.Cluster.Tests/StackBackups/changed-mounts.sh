#!/bin/bash
# A mount that changes loses no data in silence.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
mount_at_data() {
    echo "services: {web: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL, volumes: ['$1:/data']}}" >compose.yaml
}

echo "# a written path of the host becomes a volume"
mount_at_data "$labs/$lab/written"
commit
swarm up -q
mount_at_data ./first
says 0 "warning: shop_web gets ./first .* without what it wrote to the host's" swarm up -q

echo "# a one-off command holds the volume that is to be taken along"
inside shop_web 'echo monday >/data/row'
swarm project run -d web
before=$(tasks shop)
mount_at_data ./second
says 1 "the one-off command shop_web-run.* uses volume" swarm up -q --old-data take
same "$before" "$(tasks shop)"
swarm service rm "$(grep -o 'shop_web-run-[0-9a-f]*' "$work/said")"
await swarm up -q --old-data take
same monday "$(inside shop_web 'cat /data/row')"

echo "# a role that may not attach gets a slow input"
token=$(swarm access create ci --role deploy --stack shop)
{ sleep 5; echo row; } | SWARM_TOKEN=$token says 1 "the command was not run" swarm project run --rm -T web true

echo "# a pause would cost a service with the policy anywhere its anonymous volume"
echo 'services: {db: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL, volumes: [/cache, "rows:/rows"],
  deploy: {x-volume-policy: anywhere}}}
volumes: {rows: {}}' | swarm stack deploy -q --detach=false -c - plain
before=$(tasks plain)
says 1 "without its anonymous volume /cache" swarm stack backup --stop --exclude plain_db:/cache plain ../none.tar
same "$before" "$(tasks plain)"

echo "# a path below the working directory, behind a link"
mkdir -p ../releases/1/site
ln -s releases/1 ../current
cd ../current
echo hello >site/index.html
# shellcheck disable=SC2016
mount_at_data '${PWD}/site'
says 0 "Sending ./site" swarm up -q
same hello "$(inside current_web 'cat /data/index.html')"
