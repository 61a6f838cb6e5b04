#!/bin/bash
# shellcheck disable=SC2016 # Dockerfiles expand their own variables
# Each change_* function builds with the input $1, and prints what the image has of it. For BuildCacheTests.
export DOCKER_BUILDKIT=0
build() { printf '%s\n' "$1" >Dockerfile; docker build -q -t built "${@:2}" . 2>&1 >>../ids | sed '/^DEPRECATED/,/^$/d'; }
config() { docker inspect -f "{{json .Config.$1}}" built; }
inside() { docker run --rm --network none --entrypoint sh built -c "$1"; }

# twice FUNCTION: the input is 1, then 2, and 2 again, which the cache may serve.
twice() {
  cd "$(mktemp -d -p /run)" && mkdir context && cd context || return
  for input in 1 2 2; do "$1" $input; done
  if [ "$(tail -n 2 ../ids | uniq | wc -l)" = 1 ]; then echo cached; else echo rebuilt; fi
}

change_argument_in_env() { build $'FROM box\nARG V\nENV A=$V' --build-arg V="$1"; config Env; }
change_default_in_env() { build $'FROM box\nARG V='"$1"$'\nENV A=$V'; config Env; }
change_global_argument() { build $'ARG V\nFROM box\nARG V\nLABEL a=${V}' --build-arg V="$1"; config Labels; }
change_argument_on_scratch() { build $'FROM scratch\nARG V\nENV A=$V' --build-arg V="$1"; config Env; }
change_proxy_in_env() { build $'FROM box\nARG HTTP_PROXY\nENV A=$HTTP_PROXY' --build-arg HTTP_PROXY="$1"; config Env; }
change_argument_in_settings() {
  build $'FROM box\nARG V\nEXPOSE 8$V\nVOLUME /v$V\nWORKDIR /w$V\nSTOPSIGNAL $V\nUSER $V' --build-arg V="$1"
  for part in ExposedPorts Volumes WorkingDir StopSignal User; do config $part; done | xargs
}
change_argument_in_run() { build $'FROM box\nARG V\nRUN echo $V >/out' --build-arg V="$1" --network none; inside 'cat /out'; }
change_proxy_default_in_run() { build $'FROM box\nARG no_proxy='"$1"$'\nRUN echo $no_proxy >/out' --network none; inside 'cat /out'; }
change_declared_proxy_in_run() {
  build $'FROM box\nARG HTTP_PROXY=\nRUN echo $HTTP_PROXY >/out' --build-arg HTTP_PROXY="$1" --network none; inside 'cat /out'
}
change_default_in_run() { build $'FROM box\nARG V='"$1"$'\nRUN echo $V >/out' --network none; inside 'cat /out'; }
change_argument_in_source() { echo a >f1; echo b >f2; build $'FROM box\nARG V\nCOPY f$V /out' --build-arg V="$1"; inside 'cat /out'; }
change_source_order() {
  mkdir -p d1 d2; echo a >d1/file; echo b >d2/file
  build $'FROM box\nCOPY d'"$1 d$((3 - $1))"' /out/'; inside 'cat /out/file'
}
change_empty_folder() { rm -rf in; mkdir -p "in/$1"; build $'FROM box\nCOPY in /out'; inside 'ls /out'; }
change_archive() { echo "$1" >file; tar --mtime=@1 -cf in.tar file; build $'FROM box\nADD in.tar /out/'; inside 'cat /out/file'; }
change_copied_image() {
  build $'FROM box\nRUN echo '"$1"' >/in' --network none && docker tag built source && sed -i '$d' ../ids
  build $'FROM box\nCOPY --from=source /in /out'; inside 'cat /out'
}
change_source_in_stage() {
  build $'FROM box AS one\nRUN echo a >/f1; echo b >/f2\nFROM box\nCOPY --from=one /f'"$1"' /out' --network none; inside 'cat /out'
}
change_target() { build $'FROM box AS s1\nENV A=a\nFROM box AS s2\nENV A=b' --target "s$1"; config Env; }
change_destination() { echo x >file; build $'FROM box\nARG V\nCOPY file /out/$V' --build-arg V="$1"; inside 'ls /out'; }
change_file() { echo "$1" >file; touch -d @1 file; build $'FROM box\nCOPY file /out'; inside 'cat /out'; }
change_file_name() { rm -f f*; echo x >"f$1"; build $'FROM box\nCOPY f* /out/'; inside 'ls /out'; }
change_file_mode() { echo x >file; chmod "64$1" file; build $'FROM box\nCOPY file /out'; inside 'stat -c %a /out'; }
change_owner() { echo x >file; build $'FROM box\nCOPY --chown='"$1"' file /out'; inside 'stat -c %u /out'; }
change_ignored() { touch f1 f2; printf '\xef\xbb\xbff%s\n' "$1" >.dockerignore; build $'FROM box\nCOPY f* /out/'; inside 'ls /out'; }
change_stage() {
  build $'FROM box AS one\nARG V\nENV A=$V\nRUN echo $A >/out\nFROM box\nCOPY --from=one /out /out' --build-arg V="$1" --network none
  inside 'cat /out'
}
change_labels() {
  build $'FROM box\nRUN true\nENV A=b' --label "only$1=x" --label $'odd="$A\' \\ é\n'"$1" --label empty --network none
  config Labels
}
change_trigger() {
  build $'FROM box\nONBUILD ARG V\nONBUILD ENV A=$V' && docker tag built triggers
  build 'FROM triggers' --build-arg V="$1"; config Env
}
change_base_settings() {
  # As tools do that edit an image's settings without a history entry.
  mkdir -p ../base && docker save box | tar -xC ../base
  (
    cd ../base && old=$(jq -r '.[0].Config' manifest.json) && jq -c ".config.Env = [\"PATH=/bin\", \"A=$1\"]" "$old" >edited.json
    jq -c '.[0].Config = "edited.json" | .[0].RepoTags = ["edited:latest"]' manifest.json >new && mv new manifest.json
    rm -f index.json oci-layout repositories; tar -c . | docker load -q >/dev/null
  )
  build $'FROM edited\nRUN echo $A >/out' --network none; inside 'cat /out'
}
change_shell() {
  build $'FROM box AS one\nSHELL ["/bin/sh", "-c", "'"$1"$'"]\nFROM one\nENTRYPOINT echo "é" \\\n $A\nCMD [not json]'
  config Entrypoint; config Cmd
}
change_network() {
  docker run -d --name "peer$1" --stop-signal KILL box sh -c "mkdir /www; echo $1 >/www/index.html; httpd -f -h /www" >/dev/null 2>&1
  build $'FROM box\nRUN until wget -qO /out 127.0.0.1; do sleep 0.1; done # '"$1" --network "container:peer$1"; inside 'cat /out'
}

# Docker 20.10 itself keeps the old target of a link that leads nowhere.
link_target() { mkdir -p links; ln -sfn "$1" links/one; build $'FROM box\nCOPY links /out'; inside 'readlink /out/one'; }

# Docker's classic builder has no RUN --mount.
mount_file() { echo "$1" >file; build $'FROM box\nRUN --mount=type=bind,source=file,target=/in cp /in /out' --network none; inside 'cat /out'; }
mount_stage() {
  echo "$1" >file
  build $'FROM box AS one\nCOPY file /in\nFROM box\nRUN --mount=from=one,type=bind,target=/one cp /one/in /out' --network none
  inside 'cat /out'
}

# undeclared_proxy NAME: counts where the value of this build argument appears.
undeclared_proxy() {
  cd "$(mktemp -d -p /run)" && mkdir context && cd context || return
  build $'FROM box\nARG V\nRUN env | grep -c ^'"$1"'=http >/out' --build-arg "$1=http://user:proxy-password@127.0.0.1:1" --network none
  echo "in the step: $(inside 'cat /out')"
  echo "in the image: $(docker save built | grep -ac proxy-password)"
}
