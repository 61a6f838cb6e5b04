using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cluster.Tests.Robustness;
using SwarmNet.Engine.Tests.Images;

namespace SwarmNet.Cluster.Tests.PowerCuts;

/// <summary>Plays <c>requests.txt</c> on a host whose disk loses all that was not synced. Whatever was answered must be there.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class PowerCutTests
{
    private const string Plugin = """
        {"interface": {"socket": "store.sock", "types": ["docker.volumedriver/1.0"]}, "entrypoint": ["/store"],
         "env": [{"name": "LEVEL", "settable": ["value"], "value": "1"}]}
        """;

    private readonly Dictionary<string, byte[]> _files = [];
    private byte[] _answer = [];

    [Test]
    public Task A_sample_of_the_changes_survives_a_power_cut() => PlayAsync("cuts", cutsAll: false);

    [Test]
    public Task Every_change_survives_a_power_cut() => PlayAsync("all-cuts", cutsAll: true);

    private static async Task ExpectAsync(LabHarness lab, string request, List<string> expected)
    {
        using var api = FaultClient.Client(lab.Socket("node1"));
        var difference = "";
        await LabHarness.UntilAsync(
            async () => (difference = await CompareAsync()).Length == 0, $"the host is as it was after {request}", everyMs: 500,
            state: () => Task.FromResult(difference));

        async Task<string> CompareAsync()
        {
            try
            {
                var found = await HostState.ReadAsync(api);
                var lost = expected.Except(found).Select(line => "lost: " + line);
                return string.Join('\n', lost.Concat(found.Except(expected).Select(line => "found: " + line)));
            }
            catch (HttpRequestException e)
            {
                // The manager is still starting.
                return e.Message;
            }
        }
    }

    private async Task PlayAsync(string purpose, bool cutsAll)
    {
        await using var lab = await LabHarness.UpAsync(2, purpose, engine: "own");

        // The journal is committed only by a sync, however long the test takes until its cut.
        var host = new FaultyHost(lab, 1, "10.77.0.11") { CommitSeconds = 3600 };
        await FaultyHost.PrepareLabAsync(lab, hasSwitch: true);
        await host.InstallAsync();
        await PrepareFilesAsync(lab);
        var lines = await File.ReadAllLinesAsync(Path.Combine(TestContext.CurrentContext.TestDirectory, "PowerCuts", "requests.txt"));
        foreach (var line in lines.Where(line => line.Length > 0 && line[0] != '#'))
        {
            await TestContext.Progress.WriteLineAsync(line);
            using var api = FaultClient.Client(lab.Socket("node1"));
            var before = await HostState.ReadAsync(api);
            await SendAsync(api, line.TrimStart('*', ' ').Split(' '));
            if (line.Contains(" >", StringComparison.Ordinal))
            {
                continue;
            }

            var answered = await HostState.ReadAsync(api);
            Assert.That(answered, Is.Not.EqualTo(before), $"{line} has changed nothing that is compared");
            if (cutsAll || line[0] == '*')
            {
                await host.PowerOffAsync();
                await host.PowerOnAsync();
                await ExpectAsync(lab, line, answered);
            }
        }
    }

    /// <summary>The second host is only there to be joined.</summary>
    private async Task PrepareFilesAsync(LabHarness lab)
    {
        (await lab.SwarmAsync("node2", "init", "--advertise-addr", "10.77.0.12")).Ok();
        var token = (await lab.SwarmAsync("node2", "join-token", "-q", "worker")).Ok().Text;
        _files["join"] = Encoding.UTF8.GetBytes($$"""{"ListenAddr":"0.0.0.0","RemoteAddrs":["10.77.0.12"],"JoinToken":"{{token}}"}""");
        _files["rootfs"] = await File.ReadAllBytesAsync(await LabHarness.ImageAsync());
        _files["plugin"] = new TarBuilder().File("config.json", Plugin).Folder("rootfs").File("rootfs/store", "").ToArray();
    }

    private async Task SendAsync(HttpClient api, string[] words)
    {
        var path = words[1];
        if (path.Contains("{$ID}", StringComparison.Ordinal))
        {
            path = path.Replace("$ID", $"{JsonNode.Parse(_answer)!["ID"]}", StringComparison.Ordinal);
        }

        var url = "http://host" + string.Concat(path.Where(letter => letter is not ('{' or '}')));
        var body = words.Skip(2).FirstOrDefault(word => word[0] != '>') ?? "";
        if (body == "relabel")
        {
            var stored = JsonNode.Parse(await api.GetStringAsync(url[..^"/update".Length]))!;
            (stored["Spec"]!["Labels"] ??= new JsonObject())["changed"] = "yes";
            url += $"?version={stored["Version"]!["Index"]}";
            body = stored["Spec"]!.ToJsonString();
        }

        using var request = new HttpRequestMessage(new HttpMethod(words[0]), url);
        request.Content = new ByteArrayContent(body.StartsWith('<') ? _files[body[1..]] : Encoding.UTF8.GetBytes(body));
        request.Content.Headers.ContentType = new("application/json");
        using var response = await api.SendAsync(request);
        _answer = await response.Content.ReadAsByteArrayAsync();
        Assert.That(response.IsSuccessStatusCode, () => $"{words[0]} {path}: {Encoding.UTF8.GetString(_answer)}");
        if (words[^1][0] == '>')
        {
            _files[words[^1][1..]] = _answer;
        }
    }
}
