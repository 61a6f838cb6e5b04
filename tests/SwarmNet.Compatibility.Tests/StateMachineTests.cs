using System.Buffers;
using SwarmNet.Raft;

namespace SwarmNet.Compatibility.Tests;

public sealed class StateMachineTests
{
    [Test]
    public void A_buffered_state_machine_serves_streamed_snapshots()
    {
        IStateMachine source = new Buffered { State = [1, 2, 3] };
        var target = new Buffered();
        using var stream = new MemoryStream();

        Action<Stream> write = source.CaptureSnapshot();
        source.Apply(9, [4]);
        write(stream);
        stream.Position = 0;
        ((IStateMachine)target).RestoreSnapshot(8, stream);

        Assert.That((target.Index, target.State), Is.EqualTo((8ul, new byte[] { 1, 2, 3 })));
    }

    [Test]
    public async Task A_node_restores_a_buffered_state_machine_from_its_disk()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("swarmnet-compatibility-");
        try
        {
            var options = new RaftNodeOptions { Directory = folder.FullName, NodeId = 1, Voters = [1] };
            RaftSeed.Write(options, index: 5, term: 1, new byte[] { 4, 2 });
            var machine = new Buffered();

            await using RaftNode node = await RaftNode.OpenAsync(options, machine);

            Assert.That((machine.Index, machine.State), Is.EqualTo((5ul, new byte[] { 4, 2 })));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Test]
    public void A_state_machine_without_snapshot_methods_is_told_what_to_implement()
    {
        IStateMachine machine = new Incomplete();

        Assert.That(() => machine.CaptureSnapshot(), Throws.TypeOf<NotSupportedException>().With.Message.Contains("CaptureSnapshot"));
        Assert.That(
            () => machine.RestoreSnapshot(1, Stream.Null), Throws.TypeOf<NotSupportedException>().With.Message.Contains("RestoreSnapshot"));
    }

    private sealed class Buffered : IStateMachine
    {
        public byte[] State { get; set; } = [];

        public ulong Index { get; private set; }

        public void Apply(ulong index, ReadOnlySpan<byte> command) => State = [.. State, .. command];

        public Action<IBufferWriter<byte>> CaptureSnapshot()
        {
            byte[] state = State;
            return writer => writer.Write(state);
        }

        public void RestoreSnapshot(ulong index, ReadOnlySequence<byte> snapshot) => (Index, State) = (index, snapshot.ToArray());
    }

    private sealed class Incomplete : IStateMachine
    {
        public void Apply(ulong index, ReadOnlySpan<byte> command)
        {
        }
    }
}
