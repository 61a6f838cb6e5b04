namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>Scripts for Docker Compose, in which <c>dc</c> is <c>swarm project</c>.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class VerbTests
{
    private const string Shop = """
        x-base: &base {image: localhost/busybox, init: true}
        services:
          db:
            <<: *base
            command: sh -c 'echo db up; exec httpd -f -h /data'
            healthcheck: {test: "true", interval: 300ms}
            volumes: ["data:/data"]
            deploy: {placement: {constraints: [node.role==worker]}}
          migrate:
            <<: *base
            command: sleep ${PAUSE:-0}
            depends_on: {db: {condition: service_healthy}}
          web:
            <<: *base
            command: sh -c 'echo web $$V; echo $$V >>/dumps/starts; exec httpd -f -h /www'
            environment: {V: "${V:-1}"}
            ports: ["8080:80"]
            volumes: ["./site:/www:ro", "./dumps:/dumps"]
            depends_on: {migrate: {condition: service_completed_successfully}}
          reader: {<<: *base, command: sleep 1000, volumes: ["./dumps:/dumps:ro"]}
          test: {<<: *base, command: sh -c 'echo testing; exit 3', profiles: [tools]}
        volumes: {data: }
        """;

    [Test]
    public async Task Each_verb_does_on_three_hosts_what_it_does_on_one()
    {
        await using var lab = await ProjectTests.StartAsync("verbs");
        using var project = NewShop(lab);
        await RunAsync(lab, project, """
            exits 4 dc run --rm web sh -c 'cat /www/index.html >/dumps/first; exit 4'
            is db "$(dc ps --services)"
            dc up -d reader
            is one "$(dc exec reader cat /dumps/first)"
            head -c 3000000 /dev/urandom >../binary
            dc run --rm -T db tee /data/binary <../binary >../back
            cmp ../binary ../back
            dc cp db:/data/binary ../copy
            cmp ../binary ../copy
            is 'a $b {{c}} "😀" one' "$(dc run --rm -e 'X=a $b {{c}} "😀"' -v ./site:/s:ro --entrypoint 'sh -c' db 'echo $X $(cat /s/*)')"
            exits 1 dc run --rm -v "$PWD:/backup" db touch /backup/lost

            # The signal comes before the swarm reports the task as running.
            begin='trap "exit 7" INT; echo begun; while :; do sleep 0.1; done'
            coproc { exec env --default-signal=INT "${client[@]}" project run --rm -T db sh -c "$begin"; }
            pid=$COPROC_PID
            read -ru "${COPROC[0]}"
            kill -INT "$pid"
            exits 7 wait "$pid"

            # Unusual standard streams neither hang a command nor change its outcome.
            is 0 "$(dc exec -T db sh -c 'head -c 16 | wc -c' <&-)"
            exits 1 timeout 60 "${client[@]}" project exec -T db cat </
            exits 3 dc exec -T db sh -c 'exit 3' </dev/zero
            exits 1 dc exec -T nosuch true 2>&-
            exits 1 dc exec -T nosuch true 2>/dev/full

            dc up --wait
            is 8080 "$(dc ps --format json web | jq '.Publishers[0].PublishedPort')"
            is healthy "$(dc ps --format '{{.Health}}' db)"
            others=$(dc ps -q db reader)
            V=2 dc up -d --no-deps --scale web=2 --remove-orphans web
            is 2 "$(dc exec --index 2 web sh -c 'echo $V')"
            is "$others" "$(dc ps -q db reader)"
            is 'web-2  | web 2' "$(dc logs --index 2 web)"
            dc cp site/index.html web:/note
            is one "$(dc exec --index 2 web cat /note)"
            dc up -d
            is shop-web-1 "$(dc ps -a --format '{{.Name}}' web)"

            exits 1 dc exec web test -e /note
            dc cp site/index.html web:/note
            history=$(swarm stack history shop | wc -l)
            is 'shop_web shop_migrate shop_db' "$(dc stop -t 1 2>&1 | cut -d: -f1 | grep -v reader | xargs)"
            is '[]' "$(dc ls --format json)"
            is 143 "$(dc ps -a --format '{{.ExitCode}}' db)"
            is 143 "$(dc ps --status Exited --format '{{.ExitCode}}' db)"
            dc ps --status stopped 2>&1 | grep '"stopped" is no state'
            exits 1 dc cp site/index.html web:/note
            dc -p shop start web
            is 'db web' "$(dc ps --services | xargs)"
            is one "$(dc exec web cat /note)"
            dc up -d
            is 'running(3)' "$(dc ls --format json | jq -r '.[0].Status')"
            is "$history" "$(swarm stack history shop | wc -l)"

            dc exec web rm /dumps/starts
            dc stop
            V=3 PAUSE=1 dc up -d
            is 3 "$(dc exec web cat /dumps/starts)"

            dc logs -f --tail 1 --no-log-prefix db >../followed &
            until [ -s ../followed ]; do sleep 0.1; done
            dc restart db
            dc stop db
            wait $!
            is 'db up db up' "$(xargs <../followed)"
            exits 3 dc up --exit-code-from test test >../attached
            is 'test-1 | testing test-1 exited with code 3' "$(xargs <../attached)"
            echo 'services: {sick: {image: localhost/busybox, command: sleep 99, init: true, healthcheck: {test: "false", interval: 0.2s}}}' >sick
            dc -f sick up -d
            dc -f sick up --wait 2>&1 | grep 'shop_sick: is unhealthy'
            dc --profile tools down --remove-orphans
            is '' "$(dc ps -aq)"
            """);

        // Each node has the registry on its own loopback address, which needs no certificate.
        var registry = Path.Combine(lab.Folder, "registry");
        await File.WriteAllTextAsync(
            registry + ".yml", $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {registry}}}}}\nhttp: {{addr: '127.0.0.1:5000'}}\n");
        foreach (var node in new[] { "node1", "node2", "node3" })
        {
            (await lab.OnAsync(node, "sh", "-c", $"docker-registry serve {registry}.yml </dev/null >/dev/null 2>&1 & "
                + "curl -s --retry 20 --retry-connrefused http://127.0.0.1:5000/v2/")).Ok();
        }

        project.Write("app/Dockerfile", "FROM localhost/busybox\nARG V=0\nENV V=$V\n");
        project.Write("compose.yaml", "services: {app: {build: app, image: '127.0.0.1:5000/app', command: sleep 1000, init: true}}");
        await RunAsync(lab, project, """
            version() { dc up -d && dc exec app sh -c 'echo $V'; }
            dc build --build-arg V=1
            is 1 "$(version)"
            dc build --build-arg V=2 --push
            is 2 "$(version)"
            dc build --build-arg V=3 --push
            swarm rmi 127.0.0.1:5000/app
            rm -r app
            is 2 "$(version)"
            dc pull
            is 3 "$(version)"
            """);
    }

    [Test]
    [Category("Long")]
    public async Task A_stopped_service_keeps_its_data_and_its_state_when_its_volume_is_moved_or_renamed()
    {
        await using var lab = await ProjectTests.StartAsync("verbcopies");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", """
            services:
              db:
                image: localhost/busybox
                init: true
                command: sh -c 'echo row >>/data/rows; test -e /data/crashed && exec sleep 1000; touch /data/crashed; false'
                deploy: {restart_policy: {delay: 1h}}
                volumes: ["data:/data"]
            volumes: {data: {name: "${VOLUME:-rows}"}}
            """);
        await RunAsync(lab, project, """
            dc up -d
            until swarm ps -a --cluster | grep Created; do sleep 0.2; done
            dc stop
            from=$(dc ps -a --format '{{.Node}}')
            swarm volume move rows "$([ "$from" = node2 ] && echo node3 || echo node2)"
            swarm cp compose.yaml shop-db-1:/data/ 2>&1 | grep 'is an old copy'
            swarm volume rm --node "$from" rows
            swarm cp shop-db-1:/data/rows .. 2>&1 | grep 'no longer has volume rows'
            dc start
            until [ "$(dc exec db cat /data/rows | xargs)" = 'row row' ]; do sleep 0.2; done

            swarm service create -q --name other --init --mount src=taken,dst=/data localhost/busybox sleep 1000
            VOLUME=taken exits 1 swarm up --dry-run --old-data take 2>../refusal
            grep 'uses it' ../refusal
            export VOLUME=free
            exits 2 swarm up --dry-run --old-data take
            dc stop
            swarm up --old-data take
            is '' "$(dc ps -q)"
            dc start
            until [ "$(dc exec db cat /data/rows | xargs)" = 'row row row' ]; do sleep 0.2; done

            # The former volume moves with the service.
            swarm node update --availability drain "$(dc ps --format '{{.Node}}')" >../drain 2>&1
            exits 1 grep 'volume rows stays' ../drain
            """);
    }

    [Test]
    [Category("Long")]
    public async Task A_stopped_or_removed_owner_lets_no_command_or_service_appear_to_have_run()
    {
        await using var lab = await ProjectTests.StartAsync("verbowner");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", """
            x-base: &base {image: localhost/busybox, init: true, command: sleep 1000}
            services:
              vpn: *base
              app: {<<: *base, network_mode: "service:vpn"}
            """);
        await RunAsync(lab, project, """
            dc up -d
            dc run --name kept app true
            swarm rm kept 2>&1 | grep 'swarm service rm kept'

            dc stop vpn
            "${client[@]}" project run --name waiting --no-deps app true &
            until swarm service ps waiting | grep waiting; do sleep 0.2; done
            kill -TERM $!
            exits 130 wait $!
            exits 1 swarm service inspect waiting

            dc rm -f vpn
            exits 1 swarm start shop-app-1 2>../refusal
            grep 'needs the network of shop_vpn' ../refusal
            """);
    }

    private static LabProject NewShop(LabHarness lab)
    {
        var project = new LabProject(lab);
        project.Write("compose.yaml", Shop);
        project.Write("site/index.html", "one");
        return project;
    }

    internal static async Task RunAsync(LabHarness lab, LabProject project, string script) => (await CommandResult.RunAsync(
        "env",
        ["-C", project.Folder, $"DOCKER_HOST={project.DockerHost}", "bash", "-ec", $$"""
            exec </dev/null
            trap 'echo "failed: $BASH_COMMAND" >&2' EXIT
            client=({{project.Binary}} -H unix://{{lab.Socket("node1")}})
            swarm() { "${client[@]}" "$@"; }
            dc() { swarm project "$@"; }
            is() { [ "$1" = "$2" ] || { echo "line $BASH_LINENO: expected <$1>, but was <$2>" >&2; exit 1; }; }
            exits() { local code=0; "${@:2}" || code=$?; is "$*" "$code ${*:2}"; }
            {{script}}
            """],
        400)).Ok();
}
