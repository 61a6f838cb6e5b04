#!/bin/bash
# A project is more than its running services, and outlasts the client that has paused it.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
join 2 manager
join 3 manager
cat >compose.yaml <<'END'
x-idle: &idle {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL}
services:
  db: {<<: *idle, volumes: ["data:/data"], depends_on: {migrate: {condition: service_completed_successfully}}}
  cache: {<<: *idle, volumes: ["cache:/data"]}
  migrate: {<<: *idle, command: "true"}
  seed: {<<: *idle, command: [sh, -c, echo seed >/data/row], volumes: ["data:/data"], profiles: [seed]}
  tool: {<<: *idle, volumes: ["reports:/data"], profiles: [tool]}
volumes: {data: {}, cache: {}, reports: {}}
END
commit
swarm up -q
swarm project up -d seed
await inside shop_db 'grep seed /data/row'
inside shop_db 'echo monday >/data/row; head -c 30000000 /dev/urandom >/data/large'
inside shop_cache 'echo cached >/data/row'
tool() { swarm project run --rm -T tool sh -c "$1" </dev/null; }
tool 'echo report >/data/row'
swarm project down cache
has_all() { same "monday cached report" "$(tar -xOf "$1" volumes/shop_{data,cache,reports}/row | xargs)"; }

echo "# volumes without a service come back, and the seed does not run again"
swarm stack backup shop ../shop.tar
has_all ../shop.tar
tool 'echo later >/data/row'
says 0 "shop_seed had finished, so it stays stopped" swarm stack restore -q --replace ../shop.tar
same "monday report" "$(inside shop_db 'cat /data/row') $(tool 'cat /data/row')"
says 0 "3 volumes" swarm stack backup --stop shop ../again.tar
has_all ../again.tar
swarm stack restore --name shop_copy ../shop.tar
says 0 "3 volumes" swarm stack backup shop_copy ../copy.tar
swarm up -q -p shop_copy --profile seed --reset-scale
same monday "$(inside shop_copy_db 'cat /data/row')"
swarm down -p shop_copy
says 0 "2 volumes" swarm stack backup --exclude reports shop ../part.tar
swarm up -q --profile seed
same monday "$(inside shop_db 'cat /data/row')"
sed -i 's/echo seed/echo changed/' compose.yaml
swarm up -q --profile seed
same changed "$(inside shop_db 'cat /data/row')"
swarm project run -d tool
await swarm project exec -T tool true </dev/null
says 0 "shop_reports is not restored.* still running" swarm stack restore -q --replace ../shop.tar
swarm project down -v cache
says 0 "shop_cache.set-aside.* is left out" swarm stack backup shop ../part.tar

echo "# an unrelated repository of the same name changes nothing"
await inside shop_db true
before=$(tasks shop)
mkdir -p ../other/shop
cd ../other/shop
echo 'services: {db: {image: other}}' >compose.yaml
commit
for verb in down stop start restart "exec db true" "cp compose.yaml db:/" "run db"; do
    # shellcheck disable=SC2086
    says 1 "unrelated repository" swarm project $verb
done
says 1 "unrelated repository" swarm down
swarm project -p shop exec -T db true </dev/null
same "$before" "$(tasks shop)"
cd "$work/shop"

mkfifo ../pipe
begin_backup() { # It blocks in the large volume until the pipe is read.
    "$binary" -H "$(socket "$manager")" stack backup --stop shop ../pipe 2>../errors &
    client=$!
    exec 3<../pipe
    head -c 1000000 <&3 >../slow.tar
    says 0 "is paused for a backup" swarm why shop_db
}

echo "# a client that was frozen finds its pause ended"
begin_backup
kill -STOP "$client"
await inside shop_db true 2>/dev/null || { kill -KILL "$client"; false; }
kill -CONT "$client"
cat <&3 >>../slow.tar
says 1 "cut off" swarm stack restore --check ../slow.tar
await grep "did not hear from this command" ../errors

echo "# the next backup waits for the pause of a killed one"
begin_backup
kill -KILL "$client"
exec 3<&-
says 0 "Waiting, because stack shop is paused" swarm stack backup --stop shop ../next.tar
await inside shop_db true 2>/dev/null

echo "# so does a deployment, and an operator's stop outlasts the pause"
begin_backup
kill -KILL "$client"
exec 3<&-
says 0 "Waiting for a backup" swarm up -q
inside shop_db true
begin_backup
swarm service stop shop_db
cat <&3 >>../slow.tar
wait "$client"
says 0 "is stopped" swarm why shop_db
swarm service start -q shop_db

echo "# the client and the leader die together"
begin_backup
kill -KILL "$client"
"$binary" lab stop --name "$lab" --kill node1
"$binary" lab start --name "$lab" node1
await inside shop_db 'grep monday /data/row' 2>/dev/null
