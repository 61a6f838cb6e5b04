#!/bin/bash
# ask.sh CLIENT NAME..., in the folder of build.sh: prints "NAME ADDRESS" for each address, or "NAME unknown", or the name and what else went wrong.
set -u
client=$1 names=("${@:2}")
each() { for name in "${names[@]}"; do "$@" 2>&1 | sed "s/^/$name /"; done; }
by_dig() { dig -r +tries=1 "$@" "$name" A "$name" AAAA | sed -nE 's/.*status: NXDOMAIN.*/unknown/p; /SERVFAIL|REFUSED|FORMERR|error|mismatch|malformed|\(bad\)/p; s/^[^;].*\sIN\s+A+\s+//p' | uniq; }
by_nslookup() { busybox nslookup "$name" | sed -nE '1,2d; s/.*NXDOMAIN/unknown/p; /SERVFAIL|REFUSED|error|timed out/p; s/^Address: //p' | uniq; }
by_wget() { busybox wget -Y off -O /dev/null "http://$name/" 2>&1 | sed -nE 's/.*bad address.*/unknown/p; s/^Connecting to .* \(\[?([^]]*)\]?:80\)/\1/p'; }
case $client in
    java*) /usr/lib/jvm/default-java/bin/java -XX:TieredStopAtLevel=1 -XX:-UsePerfData ${client#java} -cp . Lookup "${names[@]}" ;;
    dig* | nslookup | wget) each by_$client ;;
    resolved)
        "$(dirname "$0")/../../../../artifacts/unpacked/resolved/run" systemd-resolved >&2 &
        until ss -Hltn src 127.0.0.53 | grep -q .; do
            kill -0 $! || exit 1
            sleep 0.02
        done
        each by_dig @127.0.0.53
        ;;
    *) "./$client" "${names[@]}" ;;
esac
