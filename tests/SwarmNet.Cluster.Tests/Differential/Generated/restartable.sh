#!/bin/bash
# restartable.sh DAEMON...: runs a daemon on a test's host, and again after each clean exit. Its process ID is in /run/daemon.pid.
# The host's name server is its own loopback address, where nothing listens, so a forwarded query fails at once.
echo 'nameserver 127.0.0.1' >/run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
while :; do
    "$@" &
    echo $! >/run/daemon.pid
    wait $! || exit
done
