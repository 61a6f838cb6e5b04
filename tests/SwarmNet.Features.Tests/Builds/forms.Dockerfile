# Each stage whose name starts with "form-" checks itself. BuildahTests has the context.
# All of them build with Docker 28, except those with --parents, which need a later frontend.
ARG GLOBAL=1.2.3
FROM box AS base
ARG WORD=good
WORKDIR /w

FROM base AS form-parent-argument
RUN test "$WORD" = good && test -z "$GLOBAL"

FROM base AS form-argument-values
ARG GLOBAL LINES TARGETOS
ENV ODD="a 'b' \"c\" \$d \\" EMPTY= WIDE=é
RUN test "$(echo "$LINES" | wc -l) $GLOBAL $TARGETOS ${EMPTY-unset} $WIDE" = "2 1.2.3 linux  é" && test "$ODD" = "a 'b' \"c\" \$d \\"

FROM base AS form-variable-patterns
ARG GLOBAL
ENV A="${GLOBAL%.*} ${GLOBAL%%.*} ${GLOBAL#*.} ${GLOBAL##*.} ${GLOBAL/./_} ${GLOBAL//./_} ${UNSET-x}"
RUN test "$A" = "1.2 1 2.3 3 1_2.3 1_2_3 x"

FROM base AS form-volume
VOLUME /v /unused
RUN mkdir /v /data && echo own >/v/f && echo inherited >/data/f
RUN test "$(cat /v/f /data/f | xargs)" = "own inherited" && test ! -e /unused

FROM base AS form-workdir-owner
USER app
WORKDIR /w/own
WORKDIR /etc
RUN test "$(stat -c %u:%g /w /w/own /etc | xargs) $(id -u) $HOME" = "0:0 1000:2000 0:0 1000 /home/app"

FROM base AS form-relative-mount
RUN --mount=type=bind,source=a.txt,target=deep/notes --mount=type=cache,target="my cache" test -s deep/notes && touch "my cache/x"
RUN --mount=from=box test -d bin
RUN test -z "$(ls -A)" && test ! -e /run/secrets

FROM base AS form-mount-over-files
RUN echo kept >kept && mkdir -p /var/lib/apt/lists
RUN --mount=type=cache,target=/var/lib/apt --mount=target=. test -e a.txt && test ! -e kept && test ! -e /var/lib/apt/lists
RUN test -s kept && test -d /var/lib/apt/lists

FROM base AS form-writable-mount
RUN --mount=target=/c,rw --mount=from=base,target=/s,readwrite=true rm /c/a.txt && touch /s/w/new
RUN --mount=target=/c --mount=from=base,target=/s test -e /c/a.txt && test ! -e /s/w/new && ! touch /c/new

FROM base AS form-locked-caches
RUN --mount=type=cache,target=/a,sharing=locked --mount=type=cache,target=/b,sharing=locked touch /a/f
RUN --mount=type=cache,target=/a,sharing=locked --mount=type=cache,id=x,target=/b,sharing=private,uid=7,mode=0700 \
    test "$(ls -A /a) $(stat -c %u:%a /b)" = "f 7:700"

FROM base AS form-defaults
RUN --mount=type=cache,target=/new/cache touch /new/file
USER 77
RUN test "$HOME $(stat -c %a / /new | xargs)" = "/ 755 755"

FROM base AS form-tmpfs
RUN --mount=type=tmpfs,target=t,size=1m df -k t | grep ' 1024 '

FROM base AS form-secrets
RUN --mount=type=secret,id=token,required --mount=type=secret,id=absent --mount=type=ssh test "$(cat /run/secrets/*)" = hidden
USER app
RUN --mount=type=secret,id=token,env=TOKEN test "$TOKEN" = hidden && test ! -e /run/secrets

FROM base AS form-no-network
RUN --network=none test "$(ip -o link | grep ,UP | cut -d ' ' -f 2)" = lo:

FROM base AS form-run-documents
RUN <<END
# from here
word="$WORD"
echo $word >one
END
RUN cat <<-'A' >two && cat << B >three
	$WORD
	A
$WORD
B
RUN <<END
#!/bin/awk -f
BEGIN { print "script" > "four" }
END
RUN test "$(cat one two three four | xargs) $((1<<2))" = 'good $WORD good script 4'

FROM base AS form-copy-documents
COPY <<one <<-"two" ./
"$WORD" \$x$@
one
	$WORD
two
COPY --chmod=755 --chown=app <<END bin/three
END
RUN test "$(cat one) $(cat two) $(stat -c %a:%u one bin/three | xargs)" = '"good" $x $WORD 644:0 755:1000'

FROM base AS form-link
COPY --link --chown=5:6 a.txt notes
RUN test "$(stat -c %u:%g notes)" = 5:6

FROM base AS form-optional-files
COPY a.txt absent* ./
COPY absent* none/
RUN test "$(ls)" = a.txt

FROM base AS form-exclude
COPY --exclude=sub --exclude=*.md src folder
COPY --exclude=*.md src/*.* files/
RUN test "$(find . -type f | sort | xargs)" = "./files/b.txt ./files/c.md ./folder/b.txt"

FROM base AS form-parents
COPY --parents **/d.txt a.txt all/
COPY --parents src/./sub pivot/
RUN test "$(find . -type f | sort | xargs)" = "./all/a.txt ./all/src/sub/d.txt ./pivot/sub/d.txt"

FROM base AS tree
RUN mkdir -p t/var t/own/var t/gone && touch t/.lock t/var/a t/own/var/b t/own/run && ln -s /w/t link && ln -s own/run t/to-run
RUN rmdir t/gone && rm /etc/group && chown -R 5:6 t/own && chmod 750 t/own && chmod 4700 t/own/run

FROM base AS form-exclude-from-stage
COPY --from=tree --exclude=var --exclude=.lock /w/link all
COPY --from=tree --exclude=own --exclude=var/* --exclude=!own/run --chown=app /w/t* some/
COPY --from=tree --exclude=passwd /etc/ etc/
RUN test "$(find all some | sort | xargs)" = \
    "all all/own all/own/run all/own/var all/own/var/b all/to-run some some/.lock some/own some/own/run some/to-run some/var" && \
    test "$(stat -c %u:%a all/own all/own/run some/own | xargs) $(readlink all/to-run)" = "5:750 5:4700 1000:750 own/run" && \
    test ! -e etc/group

FROM base AS form-parents-from-stage
COPY --from=tree --parents /w/t/./**/b /w/t/var ./
COPY --from=box --parents /etc/passwd ./
RUN test "$(find . -type f | sort | xargs) $(stat -c %u:%a own)" = "./etc/passwd ./own/var/b ./w/t/var/a 5:750"

FROM base AS form-symbolic-mode
COPY --chmod=+x a.txt new/run
COPY --chmod=g=u,o-r --from=tree /w/t/own own
COPY --chmod=u+x <<END script
END
COPY a.txt .
RUN test "$(stat -c %a new new/run own/run own/var script a.txt | xargs) $(stat -c %u own/run)" = "755 755 4770 771 744 644 5"

FROM alias AS form-additional-contexts
COPY --from=more e.txt /
RUN --mount=from=more,target=/more cmp /e.txt /more/e.txt

FROM base AS triggers
ONBUILD COPY --link a.txt .
FROM triggers AS form-triggers
RUN test -s a.txt

FROM base AS form-deleted-base-file
RUN rm /etc/group && echo more >>/etc/passwd
COPY --from=box /etc/passwd /etc/group ./
RUN test ! -e /etc/group && ! grep more passwd
