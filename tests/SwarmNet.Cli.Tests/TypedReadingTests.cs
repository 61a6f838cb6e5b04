using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;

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
    public void A_null_element_is_empty()
    {
        var container = Json.Parse("""{"Mounts":[null],"NetworkSettings":{"Ports":{"80/tcp":null},"Networks":{"a":null}}}""")
            .Read<ContainerDetails>();

        Assert.That((container.Mounts[0].Source, container.NetworkSettings.Networks!["a"].NetworkID), Is.EqualTo(("", "")));
        Assert.That(container.NetworkSettings.Ports!["80/tcp"], Is.Empty);
    }

    [Test]
    public void A_value_of_the_wrong_type_from_one_node_costs_only_that_value()
    {
        var listing = Json.Parse("""
            {"Items":[{"Id":"a","Names":5,"Created":1e300,"Labels":{"k":1,"l":"v"},"Ports":[{"PrivatePort":70000,"Type":"tcp"}],"X":1},
                      7, {"Id":"b","Names":["/web"],"Size":null,"SizeRw":null}]}
            """).Read<Gathered<ContainerSummary>>();

        Assert.That(listing.Items.Select(one => (one.Id, one.Names.Count)), Is.EqualTo([("a", 0), ("b", 1)]));
        Assert.That((listing.Items[0].Labels.Keys.Single(), listing.Items[0].Ports[0].Type), Is.EqualTo(("l", "tcp")));
        Assert.That(Json.Parse("""{"Id":"i","Size":"big","Answer":1}""").Read<ImageDetails>().Id, Is.EqualTo("i"));
    }

    [Test]
    public void A_volume_with_a_status_of_its_driver_is_read() => Assert.That(
        Json.Parse("""{"Name":"data","Status":{"size":1,"owner":null,"tags":["a"]}}""").Read<VolumeResponse>().Name, Is.EqualTo("data"));

    [Test]
    public void Every_type_can_be_read_from_an_empty_answer()
    {
        var read = typeof(TypedReading).GetMethod("Read", [typeof(Json)])!;
        var types = typeof(EngineJson).GetCustomAttributesData().Where(one => one.AttributeType == typeof(JsonSerializableAttribute))
            .Select(one => (Type)one.ConstructorArguments[0].Value!);

        Assert.That(types.Select(type => read.MakeGenericMethod(type).Invoke(null, [Json.Absent])), Is.Not.Empty.And.None.Null);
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
