using SwarmNet.Testing.Overlap;

namespace SwarmNet.EngineApi.Tests.Overlap;

[TestFixture]
internal sealed class ContainerModelTests
{
    [TestCase(1, "204", "exited anew")]
    [TestCase(1, "304", "running anew")]
    [TestCase(3, "204", "exited anew")]
    [TestCase(3, "304", "")]
    [TestCase(1, "409", "")]
    public void A_stop_may_precede_only_a_start_that_has_not_been_answered(int sent, string outcome, string shown)
    {
        var after = ContainerModel.After(
            [new(Policy.None, Phase.Created)], [new(Verb.Start, "204", 0, 2), new(Verb.Stop, outcome, sent, 4)]);
        Assert.That(string.Concat(after.Select(state => state.Shown)), Is.EqualTo(shown));
    }

    [TestCase(Verb.Start, Verb.Start)]
    [TestCase(Verb.Start, Verb.Remove)]
    [TestCase(Verb.Remove, Verb.ForceRemove)]
    public void These_cannot_both_succeed(Verb one, Verb other) =>
        Assert.That(ContainerModel.After([new(Policy.None, Phase.Exited)], [new(one, "204", 0, 2), new(other, "204", 1, 3)]), Is.Empty);
}
