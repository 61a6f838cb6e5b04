#!/bin/bash
# Runs the commands of the README and of the guides about the shop as they stand there: tutorial.sh RELEASE-FOLDER HUB [first-site]
# ReleaseTests compares what follows each line "# HEADING" with the output that the guides show under that heading.
# shellcheck source=shop.sh
. "$(dirname "$0")/shop.sh"

# The hosts have ufw, with the ports that the README asks for.
for host in node1 node2; do
    on $host "
        cp -r $unpacked/ufw/etc $unpacked/ufw/usr /; [ ! -d $unpacked/ufw/lib ] || cp -r $unpacked/ufw/lib/* /lib/
        cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw/
        ufw allow 22,80,443/tcp
        ufw allow from 192.0.2.8/29 to any port 2377,7946 proto tcp; ufw allow from 192.0.2.8/29 to any port 4789,7945,7946 proto udp
        ufw --force enable" >/dev/null
done

follow "$release/README.md" "Run a swarm"
grep 'Hello, .* This is visit' "$work/said"
for address in 192.0.2.11 192.0.2.12; do visit $address | grep '^Hello, 192.0.2.1\. '; done
certificate=$(serial)

echo "# a client keeps asking through the next five steps, and never retries"
while [ ! -e "$work/enough" ]; do
    visit 2>&1 || echo FAILED
    sleep 0.2
done >"$work/answers" &
client=$!
servers+=("$client")
follow docs/guides/compose.md "Everyday commands"
follow docs/guides/releases.md "Update the application"
visit | grep '^Welcome, '
follow docs/guides/releases.md "Roll back"
visit | grep '^Hello, '

echo "# Change the schema"
says 1 'relation "visitz" does not exist' node1 "$(commands docs/guides/releases.md "Change the schema" | sed 's/table visits/table visitz/')"
grep 'shop_web: update rolled back' "$work/said"
visit | grep '^Hello, '

echo "# Deploy from CI"
on node1 'sed -i s/visitz/visits/ app/migrations/002-path.sql'
on node1 'tar -c .env compose.yaml Caddyfile app | ssh 192.0.2.12 tar -x --one-top-level=ci'
on node2 "cd ci; DB_PASSWORD=$(on node1 'cat db_password'); $(commands docs/guides/releases.md "Deploy from CI")" 2>&1 | tee "$work/said"
grep 'shop_db is up to date' "$work/said"
visit | grep '^Welcome, '
[ "$(serial)" = "$certificate" ]
touch "$work/enough"
wait "$client"
unset 'servers[-1]'
[ "$(grep -vcE '^(Hello|Welcome), ' "$work/answers")" = 0 ] || { grep -vE '^(Hello|Welcome), ' "$work/answers"; false; }
grep -m 1 '^Welcome, ' "$work/answers"

[ "${3:-}" != first-site ] || { echo "all held"; exit; }

add_name blog.example.com 192.0.2.11
blog() { [ "$(domain=blog.example.com visit "$@")" = "This is the blog." ]; }
before=$(visits)
follow docs/guides/https.md "Add a second site"
proxy=proxy_traefik
blog 192.0.2.12
until_ok visit | grep '^Welcome, 192.0.2.1\. '

add_host 3
trust_hub node3
until_ok visit
certificate=$(serial)
follow docs/guides/dead-host.md "Survive the loss of any host"
until_ok is_ready
on node1 'swarm volume ls --cluster'
echo "0 $before" >"$work/visits"
while [ ! -e "$work/survived" ]; do
    if [[ $(visit 192.0.2.10 2 2>&1) =~ visit\ ([0-9]+) ]]; then echo "$EPOCHREALTIME ${BASH_REMATCH[1]}"; fi
    sleep 0.2
done >>"$work/visits" &
client=$!
servers+=("$client")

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
    start_sshd $n
    on node$n 'systemctl start swarm'
done
until_ok is_ready
touch "$work/survived"
wait "$client"
unset 'servers[-1]'

echo "# wherever the database is, the next step has to move it"
[ "$(on node1 "swarm project ps --format '{{.Node}}' db")" = node2 ] || on node1 'swarm volume move shop_data node2'
until_ok visit
before=$(visits)
follow docs/guides/dead-host.md "Patch the hosts"
until_ok visit
[[ $(nodes) != *node2* ]]
[ "$(serial)" = "$certificate" ]
[ "$(visits)" -gt "$before" ]

before=$(visits)
follow docs/guides/database.md "Back it up"
[ "$(visits)" = $((before + 1)) ]
follow docs/guides/database.md "Restore it"
[ "$(on node1 "swarm project exec -T db psql --username postgres -Atc 'select count(*) from visits'")" = "$before" ]
until_ok visit
until_ok blog 192.0.2.10
echo "all held"
