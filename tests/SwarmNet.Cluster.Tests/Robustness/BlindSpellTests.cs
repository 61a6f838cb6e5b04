namespace SwarmNet.Cluster.Tests.Robustness;

internal sealed class BlindSpellTests
{
    // One letter for each look, 5 s apart: requests succeed (.), fail unnoticed (x), or fail and are noticed (n).
    [TestCase("..xxxxxxx..", ExpectedResult = 30.0)]
    [TestCase("xxxx.xxxxxx", ExpectedResult = 25.0)]
    [TestCase("xxxxnxxxx", ExpectedResult = 15.0)]
    [TestCase("nnnnnnnnnn", ExpectedResult = 0.0)]
    [TestCase("nnnxxxxxxx", ExpectedResult = 30.0)]
    public async Task<double> Only_failures_that_nothing_names_add_up(string looks)
    {
        var spell = new BlindSpell();
        foreach (var (index, look) in looks.Index())
        {
            await spell.LookAsync(TimeSpan.FromSeconds(5 * index), look != '.', () => Task.FromResult(look == 'x'));
        }

        return spell.Longest.TotalSeconds;
    }
}
