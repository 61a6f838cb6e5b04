#!/usr/bin/env bash
# Prints the README.md of the current folder with links that work from a package.
#   scripts/package-readme.sh REPOSITORY-URL COMMIT
# Relative links lead to the repository's web pages. If it has none, they become their text and the path in the repository.
set -eu
root=$(realpath "$(dirname "$0")/..")
[[ $1 =~ ^https?:// ]] && base=${1%/} || base=
relative='\[([^][]*)\]\(([^):# ]+)(#[^) ]*)?\)'
in_code=0
while IFS= read -r line; do
    [[ $line != '```'* ]] || in_code=$((1 - in_code))
    while [[ $in_code = 0 && $line =~ $relative ]]; do
        path=$(realpath -m --relative-to="$root" "${BASH_REMATCH[2]}")
        if [ -n "$base" ]; then
            link="[${BASH_REMATCH[1]}](${base%.git}/blob/${2:-HEAD}/$path${BASH_REMATCH[3]})"
        else
            link="${BASH_REMATCH[1]} (\`$path\`)"
        fi
        line=${line/"${BASH_REMATCH[0]}"/"$link"}
    done
    printf '%s\n' "$line"
done <README.md
