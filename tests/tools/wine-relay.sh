#!/bin/bash
# Serves one connection of Relay.cs with this machine's git or ssh. Wine's drive Z: is the root folder.
set -uo pipefail
read -r count
words=()
while [ ${#words[@]} -lt "$count" ] && IFS= read -rd '' word; do
    if [[ $word =~ ^(--[a-z-]+=)?([CZ]):([/\\].*) ]]; then
        drive=
        [ "${BASH_REMATCH[2]}" = Z ] || drive=$WINEPREFIX/drive_c
        word=${BASH_REMATCH[1]}$drive${BASH_REMATCH[3]//\\//}
    fi
    words+=("$word")
done
cd "${words[1]}" || exit
case "${words[*]:2}" in
    'git '*' check-ignore '*) sed -z 's/^Z://' | "${words[@]:2}" | sed -z 's/^/Z:/' ;;
    'git '* | 'ssh '*) "${words[@]:2}" ;;
    *) false ;;
esac
echo $? >"${words[0]}"
