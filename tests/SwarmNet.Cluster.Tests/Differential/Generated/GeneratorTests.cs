using System.Text.Json;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>The parts of the generated test that need no engine.</summary>
[Parallelizable]
internal sealed class GeneratorTests
{
    private static readonly Step s_step = new("start", "one", []);

    [Test]
    public void A_seed_gives_one_sequence_which_can_be_read_back()
    {
        var text = TextOf(SequenceGenerator.Generate(7));
        Assert.That(TextOf(SequenceGenerator.Generate(7)), Is.EqualTo(text));
        Assert.That(TextOf(SequenceGenerator.Generate(8)), Is.Not.EqualTo(text));
        Assert.That(TextOf(Step.ParseAll(text)), Is.EqualTo(text));
    }

    [Test]
    public void Every_operation_and_option_is_generated_and_well_formed()
    {
        var steps = Enumerable.Range(0, 1000).SelectMany(SequenceGenerator.Generate).ToList();
        var options = Operation.All.Values.SelectMany(operation => operation.Choices).SelectMany(choice => choice.Options);
        Assert.That(steps.Select(step => step.Verb).Distinct(), Is.EquivalentTo(Operation.All.Keys));
        Assert.That(options.Except(steps.SelectMany(step => step.Options)), Is.All.Match(@"\{[a-z]+\}"));
        Assert.That(steps.Select(step => $"{step.Target} {step.Query} {step.Body().ToJsonString()}"), Has.None.Match(@"\{[a-z]+\}"));
    }

    [Test]
    public void Options_are_merged_into_one_request()
    {
        var step = Step.ParseAll("""run one ?t=0 A.B=["x"] {"A":{"B":["y"],"C":1}} A.C=2""")[0];
        Assert.That(step.Query + step.Body().ToJsonString(), Is.EqualTo("""&t=0{"A":{"B":["x","y"],"C":2}}"""));
    }

    [Test]
    public async Task Shrinking_keeps_only_the_steps_and_options_that_matter()
    {
        var shrunk = await Shrinker.ShrinkAsync(
            Step.ParseAll("run one A=1 B=2; run two; pause two; stop one ?t=0; ps -"),
            steps => Task.FromResult(steps.SkipWhile(step => !step.Options.Contains("B=2")).Any(step => step.Verb == "stop")));
        Assert.That(TextOf(shrunk), Is.EqualTo("run one B=2; stop one"));
    }

    [Test]
    public void Zero_values_and_the_order_of_sets_are_no_difference_but_that_of_arguments_is()
    {
        var found = Difference.Between(
            s_step,
            Seen("""{"Env":["A","B"],"Cmd":["x","y"],"Dns":null,"Tty":false}"""),
            Seen("""{"Env":["B","A"],"Cmd":["y","x"],"Dns":[]}"""));
        Assert.That(found.Select(one => one.Key), Is.EqualTo(["Cmd"]));
    }

    [Test]
    public void A_refusal_differs_from_a_success_but_not_from_another_refusal()
    {
        Assert.That(Difference.Between(s_step, Seen("""{"status":"refused 409"}"""), Seen("""{"status":"refused 400"}""")), Is.Empty);
        var found = Difference.Between(s_step, Seen("""{"status":"refused 409"}"""), Seen("""{"status":"204","Pid":1}"""));
        Assert.That(found.Select(one => (one.Key, one.Diverges)), Is.EqualTo([("status", true)]));
    }

    [Test]
    public void A_refusal_that_blames_the_server_for_a_bad_request_differs() =>
        Assert.That(Difference.Between(s_step, Seen("""{"status":"refused 400"}"""), Seen("""{"status":"refused 500"}""")), Is.Not.Empty);

    [Test]
    public void An_engine_that_has_not_settled_has_lost_nothing()
    {
        var found = Difference.Between(s_step, Seen("""{"exists":"container"}"""), Seen("""{"unsettled":"restarting"}"""));
        Assert.That(found.Select(one => (one.Key, one.Ours)), Is.EqualTo([("unsettled", "restarting")]));
    }

    [Test]
    public void A_refused_create_may_leave_out_only_a_volume_that_is_new([Values] bool isNew)
    {
        var loss = new Difference(new("create", "one", []), "v1", "exists", "volume", "") { IsRefused = true, IsNew = isNew };
        Assert.That(KnownDifferences.Explain("diverges", loss, [], isDockerOld: true) is not null, Is.EqualTo(isNew));
    }

    [Test]
    public void No_known_difference_allows_any_value() => Assert.That(
        KnownDifferences.Rules.Where(rule => rule.Kind != "example").Select(rule => rule.Pattern), Has.None.Match(@"(?<!\\)\.[*+]"));

    [Test]
    public void A_difference_of_two_lists_has_only_the_items_that_differ()
    {
        var found = Difference.Between(s_step, Seen("""{"result":["a","b","b"]}"""), Seen("""{"result":["a","b","c"]}"""));
        Assert.That(found.Select(one => (one.Docker, one.Ours)), Is.EqualTo([("b", "c")]));
    }

    private static string TextOf(IEnumerable<Step> steps) => string.Join("; ", steps);

    private static Observation Seen(string json)
    {
        Observation seen = [];
        seen.AddJson("", "", JsonElement.Parse(json));
        return seen;
    }
}
