using System.Net;

namespace SwarmNet.Docs.Tests;

/// <summary>Uses <c>docs/samples/key-value</c>.</summary>
internal static class KeyValueScenario
{
    public static async Task RunAsync(string assembly, CancellationToken cancellationToken)
    {
        string host = RunningSample.LoopbackAddress();
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });
        using (RunningSample first = await StartAsync(1))
        {
            Assert.That(await SendAsync(HttpMethod.Put, 1, "keys/colour", "blue"), Is.EqualTo(HttpStatusCode.Created));
            Assert.That(await SendAsync(HttpMethod.Post, 1, "snapshot"), Is.EqualTo(HttpStatusCode.OK));

            using RunningSample second = await StartAsync(2);
            Assert.That(await http.GetStringAsync(At(2, "keys/colour"), cancellationToken), Is.EqualTo("blue"));
            Assert.That(await SendAsync(HttpMethod.Put, 2, "keys/size", "9"), Is.EqualTo(HttpStatusCode.Created));
            Assert.That(await http.GetStringAsync(At(2, "health"), cancellationToken), Is.EqualTo("Healthy"));
            Assert.That(await SendAsync(HttpMethod.Delete, 1, $"members/{host}:27002"), Is.EqualTo(HttpStatusCode.NoContent));
            await second.UntilAsync("was removed from its cluster", cancellationToken);
            await second.WaitForExitAsync(cancellationToken);
        }

        using RunningSample again = await StartAsync(1);
        Assert.That(await http.GetStringAsync(At(1, "keys/colour"), cancellationToken), Is.EqualTo("blue"), "from the snapshot");
        Assert.That(await http.GetStringAsync(At(1, "keys/size"), cancellationToken), Is.EqualTo("9"), "from the log");

        Uri At(int member, string path) => new($"http://{host}:2800{member}/{path}");

        async Task<HttpStatusCode> SendAsync(HttpMethod method, int member, string path, string body = "")
        {
            using HttpRequestMessage request = new(method, At(member, path)) { Content = new StringContent(body) };
            using HttpResponseMessage response = await http.SendAsync(request, cancellationToken);
            return response.StatusCode;
        }

        async Task<RunningSample> StartAsync(int member)
        {
            RunningSample sample = new(
                "dotnet", assembly, $"--urls={At(member, "")}", $"--Raft:Address={host}:2700{member}", $"--Raft:Members={host}:27001",
                $"--Raft:Directory={assembly}.{member}", "--Raft:Certificates=None", "--Raft:ElectionTicks=20");
            try
            {
                await sample.UntilAsync("Application started", cancellationToken);
                return sample;
            }
            catch
            {
                sample.Dispose();
                throw;
            }
        }
    }
}
