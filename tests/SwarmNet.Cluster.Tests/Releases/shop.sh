#!/bin/bash
# Sourced by scripts that follow pages of the manual on two hosts. Their arguments are RELEASE-FOLDER and HUB.
# HUB is the folder of a registry that stands for Docker Hub. Its certificate also serves pebble, which stands for Let's Encrypt.
# The hosts are those of hosts.sh, or of the script that $hosts names.
# shellcheck source=hosts.sh
. "$(dirname "$0")/${hosts:-hosts.sh}"
release=$1 hub=$2 domain=shop.example.com observer=node1 proxy=shop_proxy
start_hosts "$release"

# One DNS server knows all names. The domain leads to node1, which is not where the proxy stays.
serve "$unpacked/pebble/run" pebble-challtestsrv -dns01 192.0.2.1:53 -defaultIPv4 192.0.2.1 -defaultIPv6 '' \
    -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055
add_name() { until_ok curl -s -d "{\"host\": \"$1\", \"addresses\": [\"$2\"]}" http://127.0.0.1:8055/add-a; }
add_name $domain 192.0.2.11
cat >"$work/pebble.json" <<END
{"pebble": {"listenAddress": "192.0.2.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
 "certificate": "$hub/cert.pem", "privateKey": "$hub/key.pem"}}
END
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 serve "$unpacked/pebble/run" pebble -config "$work/pebble.json" -dnsserver 192.0.2.1:53
serve docker-registry serve "$hub/serve.yml"
until_ok curl -sfk -o "$work/root.pem" https://127.0.0.1:15000/roots/0
export ACME_CA=https://registry-1.docker.io:14000/dir CURL_CA_BUNDLE=/run/root.pem
trust_hub() { on "$1" "install -D /dev/stdin /etc/docker/certs.d/registry-1.docker.io/ca.crt <<<'$(cat "$hub/ca.pem")'"; }
trust_hub node1
trust_hub node2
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
visit() { curl -sSf -m "${2:-20}" --cacert "$work/root.pem" --resolve "$domain:443:${1:-192.0.2.11}" "https://$domain/"; }
visits() { visit 192.0.2.11 | sed 's/.* visit \([0-9]*\).*/\1/'; }
nodes() { on node1 "swarm stack ps -f desired-state=running --format '{{.Node}}' shop" | sort -u; }
serial() { openssl s_client -connect "${1:-192.0.2.11}:443" -servername $domain </dev/null 2>/dev/null | openssl x509 -noout -serial; }
api() { on "$1" "curl -sf --unix-socket /run/swarmnet/swarm.sock http://node/swarmnet/$2"; }
is_ready() { # All hosts are managers, why is content, and both volumes have a standby copy.
    [ "$(on "$observer" "swarm node ls --format '{{.Status}}{{.ManagerStatus}}'" | grep -cxE 'Ready(Leader|Reachable)')" = 3 ] &&
        on "$observer" "swarm why shop_db && swarm why $proxy && swarm why shop_web" >"$work/why" &&
        [ "$(grep -c 'has a standby copy' "$work/why")" = 2 ] && ! grep -q 'cannot fail over' "$work/why"
}
dismiss_losses() { # dismiss_losses MANAGER
    local service dismissal
    for service in shop_db "$proxy"; do
        dismissal=$(on "$1" "swarm why $service || true" | sed -n 's/.*accept the loss (.\(swarm volume dismiss-loss [a-z_]*\).*/\1/p')
        [ -z "$dismissal" ] || on "$1" "$dismissal"
    done
}
copied_at() { api "$1" cluster/volumes | jq -r '[.Items[] | select(.Name | startswith("shop_data.standby")) | .CopiedAt] | max'; }
