using SwarmNet.Agent.Network;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>Removes a node's networks even if its test fails. A tunnel that stayed would fail each later test with the same VNI.</summary>
internal sealed class ResetAtEnd(NodeNetwork network) : IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await network.ResetAsync(default);
}
