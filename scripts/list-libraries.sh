#!/usr/bin/env bash
# list-libraries.sh PROGRAM.deps.json: prints the name, licence and copyright of each library in a program.
set -eu
folder=$(sed -n 's/.*"packagesPath": "\(.*\)",/\1/p' "$(dirname "$0")/../src/Cli/SwarmNet.Cli/obj/project.assets.json")
field() { sed -n "s/.*<$1\( [^>]*\)\?>\([^<]*\)<.*/\2/p" "$folder/$package"/*.nuspec; }
echo ".NET and ASP.NET Core (MIT): Copyright (c) .NET Foundation and Contributors"
sed -n 's/.*"path": "\(.*\)",/\1/p' "$1" | while read -r package; do
    echo "$(field id) ($(field license)): $(field copyright)"
done
