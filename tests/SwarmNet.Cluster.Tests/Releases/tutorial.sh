#!/bin/bash
# Runs the commands of the README and of docs/https.md as they stand there: tutorial.sh RELEASE-FOLDER HUB
# ReleaseTests compares what follows each line "# HEADING" with the output that the tutorial shows under that heading.
# shellcheck source=shop.sh
. "$(dirname "$0")/shop.sh"

follow "$release/README.md" "Run a swarm"
grep 'Hello, .* This is visit' "$work/said"
for address in 192.0.2.11 192.0.2.12; do visit $address | grep '^Hello, 192.0.2.1\. '; done
certificate=$(serial)

echo "# a client keeps asking through the next four steps, and never retries"
while [ ! -e "$work/enough" ]; do
    visit 2>&1 || echo FAILED
    sleep 0.2
done >"$work/answers" &
client=$!
servers+=("$client")
follow docs/https.md "Update the application"
visit | grep '^Welcome, '

echo "# Change the schema"
says 1 'relation "visitz" does not exist' node1 "$(commands docs/https.md "Change the schema" | sed 's/table visits/table visitz/')"
grep 'shop_web: update rolled back' "$work/said"
visit | grep '^Welcome, '

follow docs/https.md "Roll back"
visit | grep '^Hello, '
follow docs/https.md "Run a command"
grep -x 'migrations/001-visits.sql' "$work/said"
touch "$work/enough"
wait "$client"
unset 'servers[-1]'
[ "$(grep -vcE '^(Hello|Welcome), ' "$work/answers")" = 0 ] || { grep -vE '^(Hello|Welcome), ' "$work/answers"; false; }
grep -m 1 '^Welcome, ' "$work/answers"

# The deployment in the last step then has the corrected migration.
on node1 'sed -i s/visitz/visits/ app/migrations/002-path.sql'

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

echo "# the service scales up while the host that built its image is off"
on node1 'swarm node promote node2'
until_ok on node2 'swarm node ls | grep -q "node2 .*Reachable"'
on node2 'swarm node demote node1'
until_ok on node2 'swarm node ls | grep -q "node2 .*Leader" && ! swarm node ls | grep -qE "node1 .*(Leader|Reachable)"'
on node1 'systemctl stop swarm'
until_ok on node2 'swarm node ls | grep -q "node1 .*Down"'
on node2 'swarm service scale shop_web=3'
visit 192.0.2.12 | grep '^Hello, '
on node1 'systemctl start swarm'
until_ok on node2 'swarm node ls | grep -q "node1 .*Ready"'
on node2 'swarm node promote node1'
until_ok on node1 'swarm node ls | grep -q "node1 .*Reachable"'
on node1 'swarm node demote node2'
until_ok on node1 'swarm node ls | grep -q "node1 .*Leader" && ! swarm node ls | grep -qE "node2 .*(Leader|Reachable)"'
until_ok visit

before=$(visits)
follow docs/https.md "Back it up"
[ "$(visits)" = $((before + 1)) ]

kill_host node2
until_ok on node1 'swarm node ls | grep -q "node2 .*Down"'
echo "# Lose a node"
until_ok says 1 'swarm volume release' node1 'swarm why shop_db'
follow docs/https.md "Lose a node"
until_ok curl -sf -o /dev/null -k --resolve "$domain:443:192.0.2.11" "https://$domain/"
[ "$(nodes)" = node1 ]
[ "$(visits)" = $((before + 2)) ]

for n in 2 3; do add_host $n && trust_hub node$n; done
until_ok visit
certificate=$(serial)
follow docs/https.md "Survive the loss of any host"
until_ok is_ready
on node1 'swarm volume ls --cluster'
echo "0 $((before + 2))" >"$work/visits"
while [ ! -e "$work/survived" ]; do
    if [[ $(visit 192.0.2.10 2 2>&1) =~ visit\ ([0-9]+) ]]; then echo "$EPOCHREALTIME ${BASH_REMATCH[1]}"; fi
    sleep 0.2
done >>"$work/visits" &
servers+=($!)

for n in 1 2 3; do
    until_ok is_ready
    until_ok visit 192.0.2.10
    other=node$((n % 3 + 1))
    copied=$(copied_at $other)
    kept=$(awk -v copied="$(date -d "$copied" +%s)" '$1 < copied { count = $2 } END { print count + 0 }' "$work/visits")
    echo "# node$n loses its power, with: $(on "node$n" "swarm ps --format '{{.Names}}'" | cut -d. -f1 | xargs)"
    began=$SECONDS
    kill_host node$n
    until_ok visit 192.0.2.10 2 2>/dev/null
    until_ok on $other "swarm node ls | grep -q 'node$n .*Down' && swarm why shop_web >/dev/null"
    until_ok visit 192.0.2.10 2 2>/dev/null
    echo "# back after $((SECONDS - began)) s; $kept visits are older than the copy of $copied"
    [ "$(serial 192.0.2.10)" = "$certificate" ]
    [ "$(on $other "swarm exec shop_db.1 psql --username postgres -Atc \"select count(*) from visits where at < '$copied'\"")" -ge "$kept" ]
    # Later visits may have been lost, and their numbers are given again.
    echo "0 $kept" >"$work/visits"
    dismiss_losses $other
    boot_host $n
    on node$n 'systemctl start swarm'
done
until_ok is_ready
touch "$work/survived"
echo "all held"
