namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Every host also runs a Docker Engine, whose rules and policy govern the FORWARD chain.</summary>
[Category("Long")]
[Parallelizable]
public sealed class BesideDockerLayoutTests() : LayoutChecks("flat")
{
    private protected override string Engine => "docker";

    [Test]
    public async Task Rules_in_DOCKER_USER_apply_to_tasks_and_to_published_ports()
    {
        string[] egress = [$"tcp/{Outside}/{ProbedSwarm.Port}/64"];
        string[] published = [$"tcp/{Hosts[0].Address}/{ProbedSwarm.PublishedPort}/64"];
        (await Swarm.InNetworkAsync("node1", "iptables", "-w", "-I", "DOCKER-USER", "-p", "tcp", "--syn", "-j", "REJECT")).Ok();
        try
        {
            Assert.That((await Swarm.AskFromTaskAsync("node1", egress)).Single().Server, Is.Null);
            Assert.That((await Swarm.AskFromHostAsync("outside", published)).Single().Server, Is.Null);
        }
        finally
        {
            (await Swarm.InNetworkAsync("node1", "iptables", "-w", "-D", "DOCKER-USER", "1")).Ok();
        }

        AssertAnswered(await Swarm.AskFromTaskAsync("node1", egress), "from the task");
    }

    // Docker sets the policy only when it is the one that turns forwarding on.
    private protected override async Task PrepareHostAsync(LayoutHost host) =>
        (await Swarm.InNetworkAsync(host.Name, "sh", "-ec", "iptables -w -S DOCKER-USER; iptables -w -P FORWARD DROP")).Ok();
}
