using System.Net.Sockets;
using System.Text;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine.Tests;

public sealed class CreateTests
{
    /// <summary>A task that is told to run while it is prepared is cancelled and prepared again, under the same name.</summary>
    [Test]
    [CancelAfter(60_000)]
    public async Task A_caller_that_cancels_still_learns_of_the_container_that_the_engine_has_made(CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-docker-").FullName;
        var options = new DockerEngineOptions
        {
            Socket = Path.Combine(folder, "docker.sock"),
            StateFolder = Path.Combine(folder, "state"),
            RunFolder = Path.Combine(folder, "run"),
            NetworkSetup = NetworkSetup.Pause,
        };
        using var caller = new CancellationTokenSource();
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(options.Socket));
        listener.Listen();
        var serving = ServeAsync(listener, caller, cancellationToken);
        try
        {
            await using var engine = await DockerContainers.OpenAsync(options, cancellationToken: cancellationToken);
            var made = await engine.CreateAsync(new ContainerConfig { Name = "web.1", Owner = "task1" }, "busybox", caller.Token);
            Assert.That((made.Id, caller.IsCancellationRequested), Is.EqualTo(("c1", true)));
        }
        finally
        {
            listener.Close();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>An engine at which the caller cancels between the request to create and its answer.</summary>
    private static async Task ServeAsync(Socket listener, CancellationTokenSource caller, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var connection = await listener.AcceptAsync(cancellationToken);
            using var reader = new StreamReader(new NetworkStream(connection));
            var request = await reader.ReadLineAsync(cancellationToken) ?? "";
            if (request.Contains("/create", StringComparison.Ordinal))
            {
                await caller.CancelAsync();
            }

            var body = request.Split(' ', '?')[1].Split('/') switch
            {
                [.., "create"] => """{"Id": "c1"}""",
                [.., "c1", "json"] => ContainerAnswerTests.Answer("swarmnet", "task1", null).ToJsonString(),
                [.., "info" or "version"] => "{}",
                [.., "events"] => "",
                _ => "[]",
            };
            var answer = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\n"
                + $"Content-Length: {body.Length}\r\n\r\n{body}";
            await connection.SendAsync(Encoding.ASCII.GetBytes(answer), cancellationToken);
            await reader.ReadToEndAsync(cancellationToken);
        }
    }
}
