namespace SwarmNet.Cli.Tests.Extensions.OneOffs;

[TestFixture]
internal sealed class OneOffAttachTests
{
    private const string Tasks = "GET /tasks?filters=%7B%22service%22%3A%7B%22job%22%3Atrue%7D%7D";

    [TestCase("false", Description = "The container had ended, and the manager did not know it yet.")]
    [TestCase("true", Description = "Its output had ended, and it still counted as running.")]
    public async Task A_command_that_ends_just_before_it_is_attached_is_not_awaited_for_ever(string isRunningAtFirst)
    {
        var nextStart = new TaskCompletionSource();
        using var engine = new CannedEngine { UpgradeEnd = nextStart.Task }
            .On("GET /services/web?insertDefaults=false", """{"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"shop"}}}}""")
            .On("POST /services/create", """{"ID":"job"}""")
            .On(Tasks, TaskIn("running"))
            .On(Tasks, TaskIn("failed"))
            .On("POST /containers/task/attach?stream=1&stdin=True&stdout=False&logs=False", "", 101)
            .On("GET /containers/task/json", """{"State":{"Running":true}}""")
            .On("GET /containers/container/json", $$"""{"State":{"Running":{{isRunningAtFirst}} } }""")
            .On("GET /containers/container/json", """{"State":{"Running":false}}""")
            .On("GET /tasks/task/logs?stdout=1&stderr=1", "")
            .On("DELETE /services/job", "");
        try
        {
            var run = Task.Run(() => new Cli().Run(engine, "service", "run", "--interactive", "web", "migrate"));

            Assert.That(await run.WaitAsync(TimeSpan.FromMinutes(2)), Is.EqualTo(new Cli.Result(3, "", "")));
        }
        finally
        {
            nextStart.SetResult();
        }
    }

    private static string TaskIn(string state) => $$"""
        [{
            "ID": "task", "NodeID": "node", "DesiredState": "complete",
            "Status": {
                "State": "{{state}}", "Err": "task: non-zero exit (3)", "ContainerStatus": { "ContainerID": "container", "ExitCode": 3 }
            }
        }]
        """;
}
