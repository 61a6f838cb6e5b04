using System.Collections.Concurrent;

namespace SwarmNet.Cli.Tests.Extensions.OneOffs;

[TestFixture]
internal sealed class OneOffInterruptTests
{
    private const string Tasks = "/tasks?filters=%7B%22service%22%3A%7B%22job%22%3Atrue%7D%7D";

    private const string RunningTask = """
        [{"ID":"task","NodeID":"node","DesiredState":"complete","Status":{"State":"running","ContainerStatus":{"ContainerID":"container"}}}]
        """;

    [TestCase("--interactive=false", "/services/create")]
    [TestCase("--interactive=false", Tasks)]
    [TestCase("--interactive", "/services/create")]
    [TestCase("--interactive", Tasks)]
    [TestCase("--interactive", "/containers/task/attach")]
    [TestCase("--interactive", "/containers/container/json")]
    public void Ctrl_C_during_any_request_removes_the_job(string flag, string interruptedPath)
    {
        var handlers = new ConcurrentDictionary<CancellationTokenSource, bool>();
        using var engine = new CannedEngine { Received = InterruptAtPath }
            .On("GET /services/web?insertDefaults=false", """{"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"shop"}}}}""")
            .On("GET /nodes", """[{"Status":{"State":"ready"}}]""")
            .On("POST /services/create", """{"ID":"job"}""")
            .On($"GET {Tasks}", RunningTask)
            .On($"GET {Tasks}", """[{"ID":"task","NodeID":"node","DesiredState":"complete","Status":{"State":"complete"}}]""")
            .On("POST /containers/task/attach?stream=1&stdin=True&stdout=False&logs=False", "", 101)
            .On("GET /containers/container/json", """{"State":{"Running":true}}""")
            .On("GET /tasks/task/logs?stdout=1&stderr=1", "")
            .On("DELETE /services/job", "");

        var result = new Cli { CatchInterrupt = Register }.Run(engine, "service", "run", flag, "web", "migrate");

        Assert.That(result, Is.EqualTo(new Cli.Result(130, "", "Interrupted. The command is being stopped.\n")));
        Assert.That(engine.Requests.Count(request => request.Method == "DELETE"), Is.EqualTo(1));

        // Without a handler, a real signal would end the program. Here it is lost, and the command ends with 0.
        void InterruptAtPath(CannedEngine.Request request)
        {
            if (request.Path.StartsWith(interruptedPath, StringComparison.Ordinal))
            {
                handlers.Keys.ToList().ForEach(handler => handler.Cancel());
            }
        }

        IDisposable Register(CancellationTokenSource handler)
        {
            handlers[handler] = true;
            return new Registration(() => handlers.TryRemove(handler, out _));
        }
    }

    private sealed class Registration(Action remove) : IDisposable
    {
        public void Dispose() => remove();
    }
}
