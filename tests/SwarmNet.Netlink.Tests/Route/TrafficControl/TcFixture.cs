namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What the tests of traffic control on the host and in the guest share.</summary>
public abstract class TcFixture : TwinFixture
{
    private protected void AssertLikeTheTool((string Words, TcObject Value)[] samples)
    {
        Theirs.Run("tc", samples.Select(static sample => sample.Words));
        Ours.Do(batch => samples.Select(static sample => sample.Value).Aggregate(batch, TcSamples.Add));

        TcHandle[] parents = [.. samples.Select(static sample => sample.Value).OfType<TcFilter>().Select(static filter => filter.Parent).Distinct()];
        List<TcObject> listed = [.. Theirs.Netlink.GetQdiscs(A), .. Theirs.Netlink.GetClasses(A), .. parents.SelectMany(parent => Theirs.Netlink.GetFilters(A, parent))];
        foreach ((_, TcObject value) in samples)
        {
            Assert.That(listed.Contains(value), $"not listed:\n{value}\nbut:\n{string.Join('\n', listed.Where(other => other.Kind == value.Kind))}");
        }

        Copy.Do(batch => samples.Select(sample => listed.Single(sample.Value.Equals)).Aggregate(batch, TcSamples.Add));

        AssertAlike("tc", ["qdisc show dev a", "class show dev a", .. parents.Select(static parent => $"filter show dev a parent {parent}")], "htb");
        AssertAlike("tc -j -d", ["qdisc show dev a"], "htb");
    }
}
