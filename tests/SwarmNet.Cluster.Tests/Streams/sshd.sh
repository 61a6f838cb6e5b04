#!/bin/bash
# Runs in a lab's host, and starts a real sshd on its port 2222: sshd.sh FOLDER SSHD_ROOT SWARM.
# FOLDER/bin gets an ssh that logs in with a new key, and the swarm that the login finds.
set -euo pipefail
folder=$1 sshd=$2 swarm=$3
mkdir -p "$folder/bin" /run/sshd
ln -s "$swarm" "$folder/bin/swarm"
ssh-keygen -q -t ed25519 -N '' -f "$folder/host-key"
ssh-keygen -q -t ed25519 -N '' -f "$folder/key"
echo "* $(cat "$folder/host-key.pub")" >"$folder/known_hosts"
printf '%s\n' '#!/bin/sh' \
    "exec $(command -v ssh) -F /dev/null -i $folder/key -o UserKnownHostsFile=$folder/known_hosts -o BatchMode=yes \"\$@\"" >"$folder/bin/ssh"
chmod +x "$folder/bin/ssh"
printf '%s\n' "root:*:0:0::$folder:/bin/sh" 'sshd:*:999:999::/run/sshd:/bin/false' >"$folder/passwd"
echo 'root:*:::::::' >"$folder/shadow"
printf '%s\n' 'ListenAddress 127.0.0.1:2222' 'StrictModes no' 'KexAlgorithms curve25519-sha256' 'MaxStartups 500' 'PidFile none' \
    "AuthorizedKeysFile $folder/key.pub" "SetEnv PATH=$folder/bin:$PATH" >"$folder/sshd_config"
# shellcheck disable=SC2016 # for the inner shell
unshare --mount sh -ec 'mount --bind "$0/passwd" /etc/passwd; mount --bind "$0/shadow" /etc/shadow; exec "$@"' "$folder" \
    "$sshd/run" "$sshd/usr/sbin/sshd" -f "$folder/sshd_config" -h "$folder/host-key" -E "$folder/sshd.log" </dev/null >/dev/null 2>&1
