namespace SwarmNet.Cli.Tests.Extensions.OneOffs;

[TestFixture]
internal sealed class OneOffAttachTests
{
    private const string Tasks = "GET /tasks?filters=%7B%22service%22%3A%7B%22job%22%3Atrue%7D%7D";

    [TestCase("false", false, 3, Description = "The container had ended, and the manager did not know it yet.")]
    [TestCase("true", false, 3, Description = "Its output had ended, and it still counted as running.")]
    [TestCase("true", true, 125, Description = "Nothing shows that the input has arrived.")]
    public async Task A_command_that_ends_just_before_it_is_attached_is_not_awaited_for_ever(
        string isRunningAtFirst, bool hasInput, int exitCode)
    {
        var nextStart = new TaskCompletionSource();
        using var engine = new CannedEngine { UpgradeEnd = nextStart.Task }
            .On("GET /services/web?insertDefaults=false", """{"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"shop"}}}}""")
            .On("GET /nodes", """[{"Status":{"State":"ready"}}]""")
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
            // The engine echoes the input, which is therefore an empty frame.
            var cli = new Cli { Input = hasInput ? [1, 0, 0, 0, 0, 0, 0, 0] : [] };
            var result = await Task.Run(() => cli.Run(engine, "service", "run", "--interactive", "web", "migrate"))
                .WaitAsync(TimeSpan.FromMinutes(2));

            Assert.That((result.ExitCode, result.Out), Is.EqualTo((exitCode, "")));
            Assert.That(result.Error, hasInput ? Does.Contain("input may not have arrived") : Is.Empty);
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
