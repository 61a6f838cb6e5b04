using System.Net;
using System.Text;
using SwarmNet.Gossip;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Networks;

/// <summary>
/// Which other host has which prefix. A host keeps its prefix until another one announces it: a silent agent says nothing about the
/// containers behind it.
/// </summary>
internal sealed class Hosts(string file, OverlayNetwork overlay, IPv4Prefix own)
{
    private readonly Dictionary<string, string> _hostByPrefix = Agent.Load<Dictionary<string, string>>(file);

    public static IPv4Prefix? ParsePrefix(string text) =>
        IPv4Prefix.TryParse(text, out var prefix) && prefix.Length is >= 20 and <= 28 && Agent.Subnet.Contains(prefix.Network)
            ? prefix : null;

    public async Task FollowAsync(GossipNode gossip, string[] seeds)
    {
        Apply();
        try
        {
            await gossip.JoinAsync(seeds.Union(_hostByPrefix.Values));
        }
        catch (GossipException error)
        {
            Console.Error.WriteLine($"Starting alone: {error.Message}");
        }

        await foreach (var change in gossip.WatchAsync())
        {
            if (change.Member is { IsLive: true } member && member.Name != gossip.Self.Name)
            {
                Learn(member);
            }
        }
    }

    private void Learn(Member member)
    {
        if (ParsePrefix(Encoding.UTF8.GetString(member.Meta.Span)) is not { } prefix || prefix.Overlaps(own))
        {
            Console.Error.WriteLine($"The host {member.EndPoint.Address} is ignored: its prefix is invalid, or overlaps {own}.");
            return;
        }

        _hostByPrefix.Keys.Where(other => IPv4Prefix.Parse(other).Overlaps(prefix)).ToList().ForEach(other => _hostByPrefix.Remove(other));
        _hostByPrefix[$"{prefix}"] = $"{member.EndPoint.Address}";
        Agent.Save(file, _hostByPrefix);
        Apply();
        Console.WriteLine($"{prefix} is at {member.EndPoint.Address}.");
    }

    private void Apply() =>
        overlay.SetPeers(
            [.. _hostByPrefix.SelectMany(host => OverlayPeer.InPrefix(IPv4Prefix.Parse(host.Key), IPAddress.Parse(host.Value)))]);
}
