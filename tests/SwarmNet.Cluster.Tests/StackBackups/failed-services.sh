#!/bin/bash
# Services and commands that fail or end, and what they leave behind.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
cat >compose.yaml <<'END'
x-server: &server {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL}
services:
  web: {<<: *server, volumes: ["data:/data"], depends_on: {seed: {condition: service_completed_successfully, required: false}}}
  seed: {image: localhost/busybox, command: "false", restart: "no"}
  tool: {image: localhost/busybox, profiles: [tools], volumes: ["dumps:/dumps"]}
volumes: {data: {}, dumps: {name: nightly-dumps}}
END

echo "# a failed optional dependency fails no restore"
swarm project up -d
await inside shop_web true
swarm stack backup shop ../shop.tar
says 0 "Warning: service shop_seed" swarm stack restore -q --replace ../shop.tar
inside shop_web true

echo "# down -v after down finds the volume of a one-off command"
swarm project run -T --rm --name dump tool touch /dumps/monday
swarm down
says 0 "import .* nightly-dumps" env -C / "$binary" -H "$(socket 1)" down -p shop -v

echo "# up starts a failed service again"
cat >compose.yaml <<'END'
services:
  web:
    image: localhost/busybox
    command: [sh, -c, "test -e /data/tried && exec sleep 1d; touch /data/tried; false"]
    restart: "no"
    stop_signal: SIGKILL
    volumes: ["data:/data"]
volumes: {data: {}}
END
says 1 "did not converge" swarm up -q
swarm up -q
inside shop_web true

echo "# a restore starts a server that had crashed"
sed -i 's/^    restart: .*/&\n    ports: ["8080:80"]/' compose.yaml
swarm up -q
swarm kill shop-web-1
has_failed() { swarm service ps --format '{{.CurrentState}}' shop_web | head -1 | grep -q Failed; }
await has_failed
swarm stack backup shop ../crashed.tar
swarm stack restore -q --replace ../crashed.tar
inside shop_web true
