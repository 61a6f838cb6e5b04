using SwarmNet.Features.PortScopes;
using SwarmNet.Features.Tests.Diagnostics;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.PortScopes;

internal sealed class PortScopesTests : WhyFixture
{
    private const string HostIp = PortScopesFeature.HostIpLabel;
    private const string AllowFrom = PortScopesFeature.AllowFromLabel;

    /// <summary>The other node stands for a stock engine.</summary>
    [SetUp]
    public void UseOurDaemon() => Swarm.UpdateNode("n1", node => node.Description.ScopesPorts = true);

    [TestCase("127.0.0.1", "127.0.0.1/32|127.0.0.1/32|127.0.0.1/32")]
    [TestCase("10.1.0.0/16, 8080=::1, 8080=127.0.0.1", "127.0.0.1/32 ::1/128|10.1.0.0/16|10.1.0.0/16")]
    [TestCase("8000-8100/udp=FD00::/8,:90=0.0.0.0", "|fd00::/8|0.0.0.0/0")]
    public async Task Each_port_gets_what_the_label_says_of_it(string label, string expected)
    {
        await CreateAsync(Web(), spec => spec.Annotations.Labels[HostIp] = label);
        Assert.That(string.Join('|', Swarm.Running(Named("web").Id).First().Endpoint.Ports.Select(port => string.Join(' ', port.HostIps))), Is.EqualTo(expected));
    }

    [Test]
    public async Task A_change_replaces_the_tasks_keeps_their_numbers_and_takes_them_off_nodes_that_would_ignore_it()
    {
        await CreateAsync(Web());
        var number = Named("web").Endpoint.Ports[2].PublishedPort;
        Assert.That(Running(), Is.EquivalentTo(new[] { "n1:", "n2:" }));

        await UpdateAsync("web", spec => spec.Annotations.Labels[AllowFrom] = "192.0.2.0/24,192.0.2.7");
        Pass(30);
        Assert.That(Running(), Has.Count.EqualTo(2).And.All.EqualTo("n1:192.0.2.0/24 192.0.2.7/32"));
        Assert.That(Named("web").Endpoint.Ports[2].PublishedPort, Is.EqualTo(number));

        // As a client sends it back: without the fields, and in its own order.
        var tasks = Swarm.Running(Named("web").Id).Select(task => task.Id).ToList();
        await UpdateAsync("web", spec => (spec.Endpoint, spec.Annotations.Labels[AllowFrom]) = (Web().Endpoint, "192.0.2.7,192.0.2.0/24"));
        Pass(30);
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.Id), Is.EquivalentTo(tasks));

        await UpdateAsync("web", spec => spec.Annotations.Labels.Remove(AllowFrom));
        Pass(30);
        Assert.That(Running(), Has.Count.EqualTo(2).And.All.EndsWith(":"));

        List<string> Running() => [.. Swarm.Running(Named("web").Id).Select(task => $"{task.NodeId}:{string.Join(' ', task.Endpoint.Ports[0].Clients)}")];
    }

    [Test]
    public async Task A_global_service_waits_on_a_node_that_would_open_its_port()
    {
        await CreateAsync(Specs.Global("web").Publish(Specs.Port(80, 8080, PublishMode.Host)), spec => spec.Annotations.Labels[HostIp] = "127.0.0.1");
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.NodeId), Is.EqualTo(new[] { "n1" }));
        Assert.That(Why("web"), Does.Contain("would open them to all"));
    }

    [TestCase("", "a list of addresses or subnets")]
    [TestCase("eth0", "a list of addresses or subnets")]
    [TestCase("10.1.2.3/16", "a list of addresses or subnets")]
    [TestCase("8080", "a list of addresses or subnets")]
    [TestCase("::ffff:10.0.0.1", "a list of addresses or subnets")]
    [TestCase("80=127.0.0.1", "names the port 80, which the service does not publish")]
    [TestCase("8080/udp=127.0.0.1", "names the port 8080/udp")]
    public void What_makes_no_sense_is_refused(string value, string error) =>
        Assert.That(() => CreateAsync(Web(), spec => spec.Annotations.Labels[AllowFrom] = value), Throws.TypeOf<ControlException>().With.Message.Contains(error));

    [Test]
    public void So_is_what_would_be_ignored()
    {
        Assert.That(() => CreateAsync(Web(), spec => spec.Task.Container.Labels[HostIp] = "127.0.0.1"), Throws.Exception.With.Message.Contains("not of its containers"));
        Swarm.Commit(t => t.Create(new Network { Id = "host", Spec = new() { Annotations = new() { Name = "host" }, DriverConfig = new() { Name = "host" } } }));
        Assert.That(
            () => CreateAsync(Specs.Replicated("web", 1, "host").Publish(Specs.Port(80, 80, PublishMode.Host)), spec => spec.Annotations.Labels[HostIp] = "127.0.0.1"),
            Throws.Exception.With.Message.Contains("on the host's network cannot be kept"));
    }

    [Test]
    public async Task The_number_of_prefixes_is_bounded()
    {
        await CreateAsync(Web(), spec => spec.Annotations.Labels[AllowFrom] = string.Join(',', Enumerable.Range(1, PortScopesFeature.MaxPrefixes).Select(last => $"192.0.2.{last}")));
        Assert.That(() => UpdateAsync("web", spec => spec.Annotations.Labels[HostIp] = "::1"), Throws.Exception.With.Message.Contains("33 addresses and subnets, and 32 are possible"));
    }

    private static ServiceSpec Web() => Specs.Replicated("web", 2).Publish(Specs.Port(80, 8080), new(Specs.Port(53, 8053)) { Protocol = PortProtocol.Udp }, Specs.Port(90, 0));
}
