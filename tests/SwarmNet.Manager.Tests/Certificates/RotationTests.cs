using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Managers over real TLS while their root changes; the tests do what their agents would.</summary>
[CancelAfter(120_000)]
public sealed class RotationTests
{
    private static readonly CaClient s_client = new(TimeProvider.System, new Random(1));

    [Test]
    public async Task Both_roots_count_during_a_rotation_and_afterwards_the_old_one_opens_and_holds_nothing(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var address = managers.Address(1);
        var old = await managers.EnterAsync(NodeRole.Worker, address);
        var next = (await managers.Leader.ChangeAsync(spec => spec.CaConfig.ForceRotate++)).RootCa.RootRotation.CaCert;
        var worker = await s_client.RenewAsync(old, [address], cancellationToken);
        await MoveAsync(managers.Running[1]);
        using (var during = SwarmTls.Channel(address, SwarmRoles.Manager, old.Root, old))
        {
            Assert.That(await BeatAsync(during), Is.EqualTo(StatusCode.NotFound), "an old certificate at a manager that has moved");
        }

        await using var held = await SwarmTls.ConnectAsync(address, SwarmRoles.Manager, old.Root, old, cancellationToken);
        await held.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0], cancellationToken);
        await held.ReadExactlyAsync(new byte[9], cancellationToken);
        await managers.StopAsync(2);
        await MoveAsync(await managers.OpenAsync(2));
        await managers.Leader.Store.ReportAsync(worker);
        await Eventually.UntilAsync(() => managers.Running.Values.All(manager => manager.Store.View.Cluster!.RootCa.CaCert.Equals(next)), cancellationToken);

        var root = TrustRoot.Parse(next.Span);
        foreach (var manager in managers.Running.Values)
        {
            manager.Security.Update(own => own.WithRoot(root));
        }

        // Ends, in order or not.
        await held.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        using var stale = SwarmTls.Channel(address, SwarmRoles.Manager, old.Root, old);
        Assert.That(await BeatAsync(stale), Is.Not.EqualTo(StatusCode.NotFound));
        await LeaderAsync();
        await s_client.RenewAsync(worker.WithRoot(root), [managers.Address(2)], cancellationToken);
        await LeaderAsync();
        Assert.That((await managers.EnterAsync(NodeRole.Worker, address)).Root.Pem.ToArray(), Is.EqualTo(next.ToByteArray()));

        async Task MoveAsync(SwarmManager manager)
        {
            await LeaderAsync();
            manager.Security.Replace(await s_client.RenewAsync(manager.Security.Certificate, [address], cancellationToken));
            await managers.Leader.Store.ReportAsync(manager.Security.Certificate);
        }

        Task LeaderAsync() => Eventually.UntilAsync(() => managers.Running.Values.Any(manager => manager.IsLeader), cancellationToken);

        async Task<StatusCode> BeatAsync(ChannelBase channel) => (await Assert.ThrowsAsync<RpcException>(
            async () => await new DispatcherClient(channel).HeartbeatAsync(new HeartbeatRequest { SessionId = "none" }, cancellationToken: cancellationToken)))!.StatusCode;
    }

    [Test]
    public async Task The_expiry_counts_for_the_first_manager_and_when_changed_for_joins_and_renewals(CancellationToken cancellationToken)
    {
        using var folder = new TempFolder();
        var spec = new ClusterSpec { CaConfig = new CAConfig { NodeCertExpiry = TimeSpan.FromHours(5).ToDuration() } };
        await using var first = await ManagerFactory.BootstrapAsync(new SwarmManagerOptions { StateDirectory = folder.Path, AdvertiseAddr = "127.0.0.1:1", ClusterSpec = spec }, cancellationToken);
        await using var managers = await TestManagers.StartAsync(1);
        await managers.Leader.ChangeAsync(changed => changed.CaConfig.NodeCertExpiry = TimeSpan.FromHours(7).ToDuration());
        var joined = await managers.EnterAsync(NodeRole.Worker, managers.Address(1));
        var renewed = await s_client.RenewAsync(managers.Leader.Security.Certificate, [managers.Address(1)], cancellationToken);

        // Each begins an hour ago.
        Assert.That(new[] { first.Security.Certificate, joined, renewed }.Select(one => (one.NotAfter - one.NotBefore).TotalHours), Is.EqualTo(new[] { 6, 8, 8 }));
    }
}
