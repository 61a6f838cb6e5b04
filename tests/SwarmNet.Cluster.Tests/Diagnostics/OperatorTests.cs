using SwarmNet.Cluster.Tests.Remedies;

namespace SwarmNet.Cluster.Tests;

/// <summary>An operator looks into tasks that are unhealthy, that claim another's ID, or whose earlier node is silent.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
internal sealed class OperatorTests
{
    private Scene _scene = null!;

    [OneTimeSetUp]
    public async Task UpAsync() => _scene = await Scene.UpAsync(new Hosts(2), "operator");

    [OneTimeTearDown]
    public async Task DownAsync() => await _scene.DisposeAsync();

    [Test]
    public Task A_container_that_lists_an_internal_network_is_on_no_other() => _scene.RunAsync("""
        node1$ swarm network create --internal closed
        curl -fsS --unix-socket $LAB/node1/run/swarm.sock -H 'Content-Type: application/json' http://x/containers/create?name=inner \
            -d '{"Image":"busybox","Cmd":["sleep","1000"],"NetworkingConfig":{"EndpointsConfig":{"closed":{}}}}'
        swarm start inner
        [ "$(swarm inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}' inner)" = 'closed ' ]
        swarm exec inner ping -c1 -W1 10.77.0.1 2>&1 | grep unreachable
        swarm rm -f inner
        """);

    [Test]
    public Task A_chosen_host_name_captures_no_ID() => _scene.RunAsync(
        "node2$ container web >$LAB/task; swarm run -d --name alone busybox sleep 1000 | cut -c1-12 >$LAB/alone",
        "node1$ for id in task alone; do create $id --hostname $(cat $LAB/$id) --constraint node.role==manager busybox sleep 1000; done",
        "until node1$ runs task 1/1; runs alone 1/1",
        "node1$ swarm top $(cat $LAB/task) | grep httpd",
        "node1$ swarm exec $(cat $LAB/alone) true 2>&1 | grep 'No such container'",
        "node1$ swarm service rm task alone");

    [Test]
    public Task A_task_that_never_gets_healthy_is_found_and_explained() => _scene.RunAsync(
        "node1$ create sick --constraint node.role==worker --container-label swarmnet.reachable=always --health-interval 1s "
            + "--health-retries 1000 --health-cmd 'echo no database; exit 1' busybox sh -c 'echo begun; sleep 1000'",
        "until node1$ swarm logs sick.1 | grep begun",
        "node1$ sleep 5; swarm why sick >$LAB/why || true; grep 'health check: no database' $LAB/why; grep 'gets requests' $LAB/why",
        "node1$ swarm service exec sick true; swarm exec sick.1 true; swarm cp sick.1:/etc/hosts - | tar t",
        "node1$ swarm service stats --no-stream sick | grep sick.1; swarm stats --no-stream sick.1; swarm service logs sick | grep begun",
        "node1$ swarm service rm sick");

    [Test]
    public async Task A_silent_node_with_ended_tasks_does_not_hold_the_logs_up()
    {
        await _scene.RunAsync(
            """
            node1$ swarm node update --availability pause node1
            echo 'services: {app: {image: busybox, stop_signal: KILL, command: [sh, -c, "echo line; sleep 1000"]}}' >$LAB/compose.yaml
            swarm project -p talk -f $LAB/compose.yaml up -d
            swarm node update --availability active node1; swarm node update --availability pause node2
            swarm service update --force talk_app; swarm node update --availability active node2
            """);
        string[][] commands = [["service", "logs", "-f", "--tail", "3", "talk_app"], ["project", "-p", "talk", "logs"]];
        await _scene.RunAsync("node2$ ip link set eth0 down");
        try
        {
            foreach (var command in commands)
            {
                var shown = await _scene.Lab.OnAsync("node1", ["timeout", "3", LabHarness.Binary, .. command]);
                Assert.That(shown.Output, Does.Contain("| line"), shown.Error);
                Assert.That(shown.Error, Does.Contain("node node2 has not answered yet"));
            }
        }
        finally
        {
            await _scene.RunAsync("node2$ ip link set eth0 up; ip route replace default via 10.77.0.1");
        }

        await _scene.RunAsync("node1$ swarm stack rm talk");
        await _scene.AllIsWellAsync();
    }
}
