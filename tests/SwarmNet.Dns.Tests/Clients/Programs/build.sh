#!/bin/sh
# Builds the clients into the current folder, with the distribution's compilers whatever else is on PATH.
set -eu
here=$(dirname "$0")
gcc -o glibc "$here/libc.c"
musl-gcc -static -o musl "$here/libc.c"
gcc -o c-ares "$here/c-ares.c" -lcares
env -i PATH=/usr/bin GOCACHE="$PWD/cache" GOPATH="$PWD/cache" /usr/lib/go/bin/go build -ldflags=-s -o go "$here/lookup.go"
/usr/lib/jvm/default-java/bin/java -XX:TieredStopAtLevel=1 -m jdk.compiler/com.sun.tools.javac.Main -d . "$here/Lookup.java"
