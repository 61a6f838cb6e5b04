using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests;

public sealed class TypedReadingTests
{
    [TestCase("null")]
    [TestCase("{}")]
    [TestCase("""{"Name":null,"State":null,"Config":{"Labels":null},"Mounts":null}""")]
    public void A_non_nullable_member_that_is_absent_or_null_is_empty(string answer)
    {
        var container = Json.Parse(answer).Read<ContainerDetails>();

        Assert.That((container.Name, container.State.Status, container.Config.Image), Is.EqualTo(("", "", "")));
        Assert.That((container.Mounts.Count, container.Config.Labels.Count), Is.EqualTo((0, 0)));
    }

    [Test]
    public void The_members_that_Docker_DotNet_leaves_unset_are_empty_too()
    {
        var service = Json.Parse("""{"ID":null,"JobStatus":{},"ServiceStatus":null}""").Read<EngineService>();

        Assert.That((service.ID, service.Name, service.Image, service.ServiceStatus.Standby), Is.EqualTo(("", "", "", "")));
        Assert.That(service.JobStatus!.JobIteration, Is.Not.Null);
    }

    [Test]
    public void Every_task_state_keeps_its_word([Values] TaskState state)
    {
        var word = state.ToString().ToLowerInvariant();
        var task = Json.Parse($$"""{"DesiredState":"{{word}}"}""").Read<TaskResponse>();

        Assert.That((task.DesiredState, task.Desired), Is.EqualTo(((TaskState?)state, word)));
    }

    [Test]
    public void An_unknown_state_or_a_bad_time_does_not_cost_the_task()
    {
        var task = Json.Parse("""{"ID":"t1","CreatedAt":"","Status":{"State":"dozing"}}""").Read<TaskResponse>();

        Assert.That((task.ID, task.State, task.Created), Is.EqualTo(("t1", "", DateTimeOffset.MinValue)));
    }

    [TestCase("""{"Slot":"one"}""", "$.Slot")]
    [TestCase("""{"CreatedAt":5}""", "$.CreatedAt")]
    [TestCase("[]", "$")]
    public void An_answer_of_another_shape_is_an_error_that_names_the_place(string answer, string place) => Assert.That(
        () => Json.Parse(answer).Read<TaskResponse>(),
        Throws.TypeOf<CliException>().With.Message.EndsWith($"cannot be read as TaskResponse: unexpected value at {place}"));
}
