#!/bin/bash
# restartable.sh DAEMON...: runs a daemon on a test's host, and again after each clean exit. Its process ID is in /run/daemon.pid.

# The host's name server is on its own loopback address, and answers NXDOMAIN. Without an answer, Docker 20.10 lets each query time out.
# shellcheck disable=SC2016 # Perl's variables
perl -MIO::Socket::INET -e '
    $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1:53", Proto => "udp") or die "name server: $!";
    while ($socket->recv($message, 512)) { substr($message, 2, 2) = "\x81\x83"; $socket->send($message) }' &
echo 'nameserver 127.0.0.1' >/run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
while :; do
    "$@" &
    echo $! >/run/daemon.pid
    wait $! || exit
done
