using System.Net;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

/// <summary>A core, and what holds of it whatever it is sent. Also the fuzzer's target.</summary>
internal sealed class Invariants : ISwimTransport
{
    private readonly GossipOptions _options = new() { Name = "self", BindAddress = IPAddress.Loopback, MaxMembers = 20, VerifyIncoming = false, Profile = GossipProfile.Fast };

    public Invariants(Keyring keyring) => Core = new(new(_options with { Keyring = keyring }, new(_options, new(1, 1)), this, new(1)));

    public SwimCore Core { get; }

    public static void Check(byte[] input)
    {
        Invariants invariants = new(Keyring.Empty);
        for (var i = 0; i < 20; i++)
        {
            invariants.Feed(i % 10 == 0 ? input : [], invariants.Core.Due);
        }
    }

    /// <summary>As a packet, as a request and as an answer.</summary>
    public void Feed(byte[] bytes, TimeSpan now)
    {
        Core.Advance(now);
        Core.HandlePacket(bytes.AsSpan(0, Math.Min(bytes.Length, PacketCodec.MaxBytes)), new(2, 2));
        var status = StreamCodec.Open(bytes, Core.Context.Layers, true, out var message);
        Core.HandleRequest(status, message.Span, new(2, 2));
        Core.HandleAnswer(status, message.Span);
        Core.Tick();
        Require(Core.Context.Members.Count <= _options.MaxMembers && Core.Context.Members.Self.IsLive, "There are too many members, or the node takes itself for dead.");
    }

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet) => Require(packet.Length <= _options.Profile.PacketBytes, "A packet is too long.");

    public void Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done) =>
        Require(StreamCodec.Open(request, Core.Context.Layers, true, out _) == WireStatus.Complete, "A request cannot be read.");

    private static void Require(bool holds, string otherwise) => _ = holds ? true : throw new InvalidOperationException(otherwise);
}
