# shellcheck shell=bash
# What the scripts of ProxyTests share. Their arguments are SWARM LAB BUSYBOX-TAR TRAEFIK REPOSITORY.
# shellcheck source=../StackBackups/common.sh
. "$(dirname "$0")/../StackBackups/common.sh"
traefik=$4 repository=$5
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export ACME_CA=https://10.77.0.1:14000/dir

follow() { run_section "$repository/docs/$1" "$2"; }
outside() { "$binary" lab exec --name "$lab" outside -- "$@"; }
nodes_of() { swarm service ps --filter desired-state=running --format '{{.Node}}' "$@" | sort -u | xargs; }
page() { outside curl -sf -m 20 --cacert "$work/root.pem" --connect-to "::10.77.0.1$manager:" "https://$1.example.com/"; }
serves() { [ "$(page "$1")" = "$2" ]; }
serial() {
    outside openssl s_client -connect "10.77.0.1$manager:443" -servername "$1.example.com" </dev/null | openssl x509 -noout -serial
}

start_authority() { # Every name leads to node1. The servers end with the lab.
    local run=$repository/artifacts/unpacked/pebble/run
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -addext subjectAltName=IP:10.77.0.1 \
        -keyout "$work/key.pem" -out "$work/cert.pem"
    cat >"$work/pebble.json" <<END
{"pebble": {"listenAddress": "10.77.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
 "certificate": "$work/cert.pem", "privateKey": "$work/key.pem"}}
END
    (outside "$run" pebble-challtestsrv -dns01 127.0.0.1:8053 -defaultIPv4 10.77.0.11 -defaultIPv6 '' -http01 '' -https01 '' \
        -tlsalpn01 '' -management 127.0.0.1:8055) >"$work/dns.log" 2>&1 &
    (outside env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 "$run" pebble -config "$work/pebble.json" -dnsserver 127.0.0.1:8053) \
        >"$work/pebble.log" 2>&1 &
    await outside curl -sfk -o "$work/root.pem" https://127.0.0.1:15000/roots/0
}

import_images() { # import_images NODE...: Traefik, and a stand-in for Caddy that answers with its last argument
    local node loader=/lib64/ld-linux-x86-64.so.2
    install -D "$work/cert.pem" "$work/traefik/etc/ssl/certs/ca-certificates.crt"
    install -D "$loader" "$work/traefik$loader"
    tar -cf "$work/traefik.tar" -C "$work/traefik" . -C "$(dirname "$traefik")" traefik
    install -D /dev/stdin "$work/caddy/bin/caddy" <<'END'
#!/bin/sh
for text; do echo "$text" >/var/www/index.html; done
trap exit TERM
httpd -f -h /var/www &
wait
END
    cp "$busybox" "$work/caddy.tar"
    tar -rf "$work/caddy.tar" -C "$work/caddy" bin/caddy
    for node; do
        on "$node" image import --change 'ENTRYPOINT ["/traefik"]' --change 'EXPOSE 80' "$work/traefik.tar" localhost/traefik:v3.7
        on "$node" image import --change 'EXPOSE 80 443' "$work/caddy.tar" localhost/caddy:2
    done
}
