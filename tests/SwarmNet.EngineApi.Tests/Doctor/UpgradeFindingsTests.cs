using System.Text.Json.Nodes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Doctor;

public sealed class UpgradeFindingsTests
{
    [Test]
    public async Task A_node_below_the_floor_is_an_error_and_no_rolling_upgrade_is_advised()
    {
        var swarm = new SimulatedSwarm(2);
        var (own, old) = (swarm.Store.Nodes[0].Description, swarm.Store.Nodes[1].Description);
        (own.FeatureLevel, own.DaemonVersion, old.FeatureLevel, old.DaemonVersion) = (25, "0.2.0.5", 26, "0.2.0.6");

        var finding = (await swarm.ExamineAsync()).Findings.Single(one => one.Check == "version");
        Assert.That($"{finding.Severity}: {finding.Text}", Does.StartWith("error: by its last report, n2 runs version 0.2.0.6"));
    }

    [Test]
    public async Task Skew_and_lost_data_on_any_manager_are_reported()
    {
        var swarm = new SimulatedSwarm(3) { Edit = (n, _, answer) => answer["EmptyFiles"] = n == 1 ? null : new JsonArray("config site") };
        var nodes = swarm.Store.Nodes;
        (nodes[0].Description.FeatureLevel, nodes[0].Description.DaemonVersion) = (FeatureLevel.Current, "0.2.0.7");
        foreach (var node in nodes.Skip(1))
        {
            (node.Description.FeatureLevel, node.Description.DaemonVersion) = (FeatureLevel.Floor, "0.2.0.6");
        }

        nodes[1].ManagerStatus = new() { Addr = "192.0.2.2:2377" };
        swarm.Store.Secrets.Add(new Secret { Id = "s", Meta = new(), Spec = new() { Annotations = new() { Name = "key" } } });

        var findings = (await swarm.ExamineAsync()).Findings.Where(finding => finding.Check is "version" or "data");
        Assert.That(findings.Select(finding => $"{finding.Severity}: {finding.Text}"), Is.EquivalentTo(
        [
            "error: secret key has no data on n1: no task that uses it starts while such a manager leads",
            "error: config site has no data on n2: no task that uses it starts while such a manager leads",
            $"warning: the nodes run different versions: 0.2.0.6 (feature level {FeatureLevel.Floor}) on n2 and n3; "
                + $"0.2.0.7 (feature level {FeatureLevel.Current}) on n1",
        ]));
    }
}
