using System.Net;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Gossip;

namespace SwarmNet.Perf.Gossip;

/// <summary>Prints what it sees in the words of Serf's log, and broadcasts an event for each name of four letters that it reads.</summary>
internal sealed class OurMember : IMemberDelegate, IMessageDelegate
{
    /// <summary>What Serf makes of such a name and a payload of 64 bytes.</summary>
    private const int EventBytes = 98;

    private readonly HashSet<int> _seen = [];

    public static async Task RunAsync(string name, string address)
    {
        OurMember member = new();
        await using var node = GossipNode.Start(new() { Name = name, BindAddress = IPAddress.Parse(address), Keyring = Keyring.Empty, Profile = GossipProfile.Fast, Events = member, Messages = member });
        member.OnMemberEvent(new(MemberEventKind.Joined, node.Self));
        await node.JoinAsync([Pool.Address(0)]);
        while (Console.ReadLine() is { } line)
        {
            var message = RandomNumberGenerator.GetBytes(EventBytes);
            Encoding.ASCII.GetBytes(line, message);
            member.OnMessage(message);
            node.Broadcast(message);
        }
    }

    public void OnMemberEvent(MemberEvent change) => Console.WriteLine($"EventMember{(change.Kind == MemberEventKind.Joined ? "Join" : change.Kind)}: {change.Member.Name}");

    public bool OnMessage(ReadOnlySpan<byte> message)
    {
        lock (_seen)
        {
            if (!_seen.Add(BitConverter.ToInt32(message)))
            {
                return false;
            }
        }

        Console.WriteLine($"user-event: {Encoding.ASCII.GetString(message[..4])}");
        return true;
    }
}
