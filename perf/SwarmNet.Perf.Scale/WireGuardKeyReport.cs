using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Protocol;

namespace SwarmNet.Perf.Scale;

/// <summary>Gives a hollow worker a WireGuard key and an address, so that the real hosts configure it as a peer.</summary>
/// <param name="number">Chooses the address, in the range for benchmarks (RFC 2544).</param>
internal sealed class WireGuardKeyReport(int number) : ISessionFeature
{
    private readonly TaskCompletionSource _stored = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Stored => _stored.Task;

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var address = new IPAddress([198, 18, (byte)(number / 250), (byte)(1 + (number % 250))]).ToString();
        var host = new WireGuardHost
        {
            PublicKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(32)),
            GossipAddr = address,
            DataPathAddr = address,
            LocalAddr = address,
        };
        await new WireGuardDirectory.WireGuardDirectoryClient(control).ReportWireGuardAsync(
            new NodeWireGuard { Host = host, Phase = WireGuardPhase.Strict }, cancellationToken: cancellationToken);
        _stored.TrySetResult();
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
