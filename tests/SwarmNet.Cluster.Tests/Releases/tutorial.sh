#!/bin/bash
# Runs the commands of the README and of docs/https.md as they stand there: tutorial.sh RELEASE-FOLDER HUB
# HUB is the folder of a registry that stands for Docker Hub. Its certificate also serves pebble, which stands for Let's Encrypt.
# shellcheck source=hosts.sh
. "$(dirname "$0")/hosts.sh"
release=$1 hub=$2 domain=shop.example.com
start_hosts "$release"

# One DNS server knows all names. The domain leads to node1, which is not where the proxy stays.
serve "$unpacked/pebble/run" pebble-challtestsrv -dns01 192.0.2.1:53 -defaultIPv4 192.0.2.1 -defaultIPv6 '' \
    -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055
until_ok curl -s -d "{\"host\": \"$domain\", \"addresses\": [\"192.0.2.11\"]}" http://127.0.0.1:8055/add-a
cat >"$work/pebble.json" <<END
{"pebble": {"listenAddress": "192.0.2.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
 "certificate": "$hub/cert.pem", "privateKey": "$hub/key.pem"}}
END
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 serve "$unpacked/pebble/run" pebble -config "$work/pebble.json" -dnsserver 192.0.2.1:53
serve docker-registry serve "$hub/serve.yml"
until_ok curl -sfk -o "$work/root.pem" https://127.0.0.1:15000/roots/0
export ACME_CA=https://registry-1.docker.io:14000/dir CURL_CA_BUNDLE=/run/root.pem
for host in node1 node2; do on $host "install -D $hub/ca.pem /etc/docker/certs.d/registry-1.docker.io/ca.crt"; done
on node1 "cat >$CURL_CA_BUNDLE <<<'$(cat "$work/root.pem")'"

commands() { # commands PAGE HEADING: of that section's blocks that are marked "run"
    awk -v heading="## $2" '/^## / { here = $0 == heading } /^```$/ { block = 0 } here && block; /^```sh run$/ { block = 1 }' "$1"
}
follow() {
    local script
    script=$(commands "$@")
    [ -n "$script" ]
    echo "# $2"
    on node1 "set -xo pipefail; $script" 2>&1 | tee "$work/said"
}
visit() { curl -sSf -m 20 --cacert "$work/root.pem" --resolve "$domain:443:${1:-192.0.2.11}" "https://$domain/"; }
visits() { visit | sed 's/.* visit \([0-9]*\).*/\1/'; }
serial() { openssl s_client -connect 192.0.2.11:443 -servername $domain </dev/null 2>/dev/null | openssl x509 -noout -serial; }
nodes() { on node1 "swarm stack ps -f desired-state=running --format '{{.Node}}' shop" | sort -u; }

follow "$release/README.md" "Get started"
grep 'Hello, .* This is visit' "$work/said"
for address in 192.0.2.11 192.0.2.12; do visit $address | grep '^Hello, 192.0.2.1\. '; done
certificate=$(serial)

follow docs/https.md "Update the application"
visit | grep '^Welcome, '

echo "# the certificate outlives a restart"
on node1 'swarm service restart --quiet shop_proxy'
until_ok visit
[ "$(serial)" = "$certificate" ]

echo "# wherever the tasks began, the next step has to move all of them"
before=$(visits)
on node1 'swarm node update --availability drain node2; swarm node update --availability active node2'
until_ok visit
[ "$(nodes)" = node1 ]
follow docs/https.md "Move it"
until_ok visit
[ "$(nodes)" = node2 ]
[ "$(serial)" = "$certificate" ]
[ "$(visits)" -gt "$before" ]

before=$(visits)
follow docs/https.md "Back it up"
[ "$(visits)" = $((before + 1)) ]

kill_host node2
until_ok on node1 'swarm node ls | grep -q "node2 .*Down"'
follow docs/https.md "Lose a node"
until_ok curl -sf -o /dev/null -k --resolve "$domain:443:192.0.2.11" "https://$domain/"
[ "$(nodes)" = node1 ]
[ "$(visits)" = $((before + 2)) ]
echo "all held"
