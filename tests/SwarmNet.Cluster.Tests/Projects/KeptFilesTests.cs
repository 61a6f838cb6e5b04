namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>Files that no named volume holds, with default settings.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class KeptFilesTests
{
    [Test]
    public async Task A_container_s_files_and_an_image_s_volume_outlast_their_task()
    {
        await using var lab = await LabHarness.UpAsync(2, "keptfiles", engine: "own");
        await lab.InitAsync(2);
        using var project = new LabProject(lab);
        project.Write("compose.yaml", "services: {web: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL}}");
        project.Write("app/Dockerfile", "FROM localhost/busybox\nARG V\nRUN mkdir /data && echo $V >/data/release\nVOLUME /data\n");
        await VerbTests.RunAsync(lab, project, """
            swarm tag busybox localhost/busybox
            dc up -d
            dc exec web touch /note
            dc restart
            dc exec web test -e /note
            dc up -d --force-recreate
            exits 1 dc exec web test -e /note
            dc down

            # Like Redis, it writes only when it is told to stop.
            for v in 1 2; do swarm build -q --network none --build-arg V=$v -t localhost/app:$v app; done
            swarm service create -q --name db --update-monitor 1ms localhost/app:1 \
                sh -c 'trap "echo saved >>/data/dump; exit" TERM; sleep 1d & wait'
            node() { swarm service ps --format '{{.Node}}' -f desired-state=running db; }
            files() { swarm exec db.1 cat /data/release /data/dump | xargs; }
            swarm service update -q --image localhost/app:2 db
            is '2 saved' "$(files)"

            home=$(node)
            swarm node update --availability drain "$home"
            [ "$(node)" != "$home" ]
            is '2 saved saved' "$(files)"
            swarm service rollback -q db
            is '1 saved saved saved' "$(files)"

            swarm service rm db
            until [[ $(swarm volume ls --cluster -q | xargs) =~ ^db\.1-data\.set-aside-[^\ ]+$ ]]; do sleep 0.2; done
            """);
    }
}
