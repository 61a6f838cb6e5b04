using System.Net;
using Grpc.Core;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.WireGuard;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.WireGuard;

/// <summary>Who may join, and what the doctor says, by the addresses of the data path and the operator's choice.</summary>
[TestFixture]
internal sealed class ClearTextTests
{
    private const string Private = "10.0.0.1";
    private const string Public = "203.0.113.1";

    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp() => _cluster = new SimCluster(1);

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [TestCase("9.255.255.255 11.0.0.0 172.15.255.255 172.32.0.0 192.169.0.0 100.63.255.255 100.128.0.0 2001:db8::1 ::ffff:8.8.8.8", true)]
    [TestCase("10.0.0.0 172.31.255.255 192.168.0.1 100.64.0.0 100.127.255.255 127.0.0.2 169.254.1.1 ::ffff:10.0.0.1", false)]
    [TestCase("::1 fe80::1%1 fc00::1 fdff::1", false)]
    public void Addresses_are_public_or_private(string addresses, bool isPublic) =>
        Assert.That(addresses.Split(' ').Where(address => ClearText.IsPublic(IPAddress.Parse(address)) != isPublic), Is.Empty);

    [Test]
    public void A_join_sends_no_clear_text_over_a_public_network_unless_that_was_chosen(
        [Values(Private, Public)] string member, [Values(Private, Public)] string joining, [Values(null, "true", "false")] string? choice,
        [Values] bool isDocker)
    {
        AddMember("a", member);
        Choose(choice);

        var refusal = RefusalOf(isDocker ? new() : new() { FeatureLevel = FeatureLevel.Current, DataPathAddr = joining }, joining);

        var isRefused = choice is null ? member == Public || joining == Public : choice == "true" && isDocker;
        var remedy = isDocker ? "`swarm update --wireguard=false`" : "`swarm update --wireguard`";
        Assert.That(refusal, isRefused ? Does.Contain(remedy) : Is.Null);
    }

    [Test]
    public void The_data_path_decides_and_not_the_address_from_which_a_node_calls()
    {
        AddMember("a", Private, seenAt: Public);
        Assert.That(RefusalOf(new() { FeatureLevel = FeatureLevel.Current, DataPathAddr = Private }, caller: Public), Is.Null);
        Assert.That(RefusalOf(new() { FeatureLevel = FeatureLevel.Current, DataPathAddr = Public }, caller: Private), Does.Contain(Public));
    }

    [Test]
    public void The_first_join_asks_for_a_choice_if_the_manager_cannot_use_WireGuard()
    {
        AddMember("a", Public);
        _cluster.UpdateNode("a", node => node.Description.LacksWireguard = true);
        Assert.That(
            RefusalOf(new() { FeatureLevel = FeatureLevel.Current, DataPathAddr = Public }, Public),
            Does.Contain("install wireguard-go").And.Contain("--wireguard=false"));
    }

    [Test]
    public void The_doctor_fails_until_somebody_has_chosen([Values("true", "false")] string choice)
    {
        AddMember("a", Public);
        Assert.That(WireGuardFindings.OfClearText(_cluster.View), Is.Empty, "a single node sends nothing");
        AddMember("b", Private);
        Assert.That(WireGuardFindings.OfClearText(_cluster.View).Single().Cure, Does.Contain("7945/udp").And.Contain("--wireguard=false"));
        Choose(choice);
        Assert.That(WireGuardFindings.OfClearText(_cluster.View), Is.Empty);
    }

    private void AddMember(string id, string dataPath, string? seenAt = null)
    {
        _cluster.AddNode(id);
        _cluster.UpdateNode(id, node => (node.Description.DataPathAddr, node.Description.FeatureLevel, node.Status.Addr) =
            (dataPath, FeatureLevel.Current, seenAt ?? dataPath));
    }

    private void Choose(string? choice) => _cluster.Commit(transaction =>
    {
        var cluster = transaction.View.Cluster!.Clone();
        if (choice is not null)
        {
            (cluster.Spec.Annotations ??= new()).Labels["swarmnet.wireguard"] = choice;
        }

        cluster.WireguardPhase = choice == "true" ? WireGuardPhase.Strict : WireGuardPhase.Off;
        transaction.Update(cluster);
    });

    private string? RefusalOf(IssueNodeCertificateRequest request, string caller)
    {
        try
        {
            new WireGuardFeature().CheckJoin(_cluster.View, request, IPAddress.Parse(caller));
            return null;
        }
        catch (RpcException e)
        {
            return e.Status.Detail;
        }
    }
}
