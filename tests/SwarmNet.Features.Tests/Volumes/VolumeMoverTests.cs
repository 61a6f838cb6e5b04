using SwarmNet.EngineApi;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Tests.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Volumes;

[CancelAfter(60_000)]
public sealed class VolumeMoverTests
{
    [Test]
    public async Task An_unexpected_exception_is_reported_and_fails_only_its_own_move(CancellationToken cancellationToken)
    {
        await using var fixture = new StoreFixture();
        await fixture.Create(Source("broken", "slow"), Source("slow", "broken"));
        using var closing = new CancellationTokenSource();
        var (carrier, reported) = (new Carrier(), new List<Exception>());
        var mover = new VolumeMover(fixture.Store, (_, _) => carrier, (_, _) => Task.CompletedTask, reported.Add, TimeProvider.System);
        var running = mover.RunAsync(closing.Token, cancellationToken);
        await Eventually.UntilAsync(() => FailureOf("broken").Length > 0 && carrier.IsCopying, cancellationToken);

        await closing.CancelAsync();
        await running;
        Assert.That(reported.Select(failure => failure.Message), Is.EqualTo(["a bug"]));
        Assert.That(FailureOf("broken"), Does.EndWith("a bug"));
        Assert.That(FailureOf("slow"), Is.Empty, "a daemon that stops leaves its moves to the next leader");

        string FailureOf(string node) => fixture.View.Nodes.Get(node)!.VolumeMoves.Single().Failure;
    }

    private static Node Source(string name, string target) => new()
    {
        Id = name,
        Spec = new(),
        Status = new() { State = NodeState.Ready },
        VolumeMoves = { new VolumeMove { Id = name, TargetId = target, Names = { name }, State = VolumeMove.Types.State.Copying } },
    };

    private sealed class Carrier : IVolumeCarrier
    {
        public long Bytes => 0;

        public bool HasSnapshot => false;

        public bool IsCopying { get; private set; }

        public Task FetchAsync(ServiceSpec spec, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<long?> MakeRoomAsync(bool isArchive, CancellationToken cancellationToken) => Task.FromResult<long?>(0);

        public Task PrecopyAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task<string> StageAsync(string name, CancellationToken cancellationToken)
        {
            if (name == "broken")
            {
                throw new InvalidOperationException("a bug");
            }

            IsCopying = true;
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new ApiException(502, "the connection was closed");
        }

        public Task InstallAsync(string name, string id, VolumeStamp? stamp, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
