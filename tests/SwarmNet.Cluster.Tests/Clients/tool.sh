#!/bin/bash
# The .NET tool on Linux.
# shellcheck source=laptop.sh
. "$(dirname "$0")/laptop.sh"
tool() { "$folder/tool/swarm" "$@"; }

says 1 '^swarm daemon needs Linux' tool daemon
mkdir -p notes/pages
cd notes
cat >compose.yaml <<'END'
services:
  web: {image: busybox, command: httpd -f -h /pages, stop_signal: SIGKILL, ports: ["8080:80"], volumes: ["./pages:/pages:ro"]}
END
shows() { [ "$(curl -s -m 3 http://10.77.0.11:8080/)" = "$1" ]; }

tool context create over-ssh --docker "host=$over_ssh"
tool --context over-ssh access create laptop --role admin --cert-dir ../keys
tool context create over-tls --docker host=tcp://10.77.0.11:2376,ca=../keys/ca.pem,cert=../keys/cert.pem,key=../keys/key.pem
for context in over-ssh over-tls; do
    echo $context >pages/index.html
    tool --context $context up
    until_ok shows $context
    says 0 "^$context$" tool --context $context project exec -T web cat /pages/index.html
done
echo "all held"
