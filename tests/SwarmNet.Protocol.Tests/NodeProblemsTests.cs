namespace SwarmNet.Protocol.Tests;

[TestFixture]
public sealed class NodeProblemsTests
{
    [Test]
    public void Each_source_replaces_its_own_problems_and_only_a_change_is_signalled()
    {
        var problems = new NodeProblems();
        problems.Set("a/1", new NodeProblem { Subject = "one" });
        problems.Set("b", new NodeProblem { Subject = "two" });
        var changed = problems.Changed;
        problems.Set("b", new NodeProblem { Subject = "two" });
        Assert.That(changed.IsCompleted, Is.False);
        problems.Clear("a/");
        Assert.That((changed.IsCompleted, problems.Current.Single().Subject), Is.EqualTo((true, "two")));
    }

    [Test]
    public void Too_many_problems_keep_the_errors_and_every_affected_service()
    {
        var many = Enumerable.Range(0, 50).Select(index => new NodeProblem
        {
            Text = "\u001b[2J" + new string('x', 1000),
            ServiceIds = { $"s{index}" },
            IsWarning = index < 49,
        });
        var limited = NodeProblems.Limit(many);
        Assert.That((limited.Count, limited[0].IsWarning, limited[0].Text.Length),
            Is.EqualTo((NodeProblems.MaxCount, false, NodeProblems.MaxText)));
        Assert.That(limited[0].Text, Does.StartWith(" [2J"));
        Assert.That(limited.SelectMany(problem => problem.ServiceIds).Distinct().Count(), Is.EqualTo(50));
        Assert.That(NodeProblems.Limit(limited), Is.EqualTo(limited));
    }
}
