#!/bin/bash
# Runs the commands of the README and of docs/https.md as they stand there: tutorial.sh RELEASE-FOLDER HUB
# shellcheck source=shop.sh
. "$(dirname "$0")/shop.sh"
serial() { openssl s_client -connect 192.0.2.11:443 -servername $domain </dev/null 2>/dev/null | openssl x509 -noout -serial; }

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
