using System.Net;

namespace SwarmNet.Overlay.Paths;

public sealed class PathStatesTests
{
    [TestCase("----+----", false)]
    [TestCase("+-----", true)]
    [TestCase("-----++-++", true)]
    [TestCase("-----+++----", false)]
    public void Only_rounds_in_a_row_change_the_verdict(string rounds, bool isUnreachable)
    {
        var states = new PathStates();
        rounds.ToList().ForEach(round => states.Record(IPAddress.Loopback, round == '+'));
        Assert.That(states.Unreachable.Contains(IPAddress.Loopback), Is.EqualTo(isUnreachable));
    }

    [TestCase(1, 1, 0)]
    [TestCase(2, 1, 1)]
    [TestCase(2, 2, 0)]
    [TestCase(3, 2, 1)]
    [TestCase(10, 3, 3)]
    [TestCase(10, 9, 5)]
    public void At_most_half_of_the_backends_are_drained(int serving, int cutOff, int drained)
    {
        List<IPAddress> all = [.. Enumerable.Range(1, serving).Select(number => new IPAddress(number))];
        Assert.That(PathStates.ChooseDrained(all, all[^cutOff..].Contains), Has.Count.EqualTo(drained).And.SubsetOf(all[^cutOff..]));
    }
}
