using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>A client on an engine's socket, with a token or without. JSON is written with single quotes.</summary>
internal sealed record Holder(TestEngine Engine, string? Token = null)
{
    public static async Task<Holder> OfAsync(TestEngine engine, string role, string more = "") =>
        new(engine, $"{(await new Holder(engine).OkAsync("POST /swarmnet/access/create", $"{{'Name':'a-{role}','Role':'{role}'{more}}}"))[nameof(Token)]}");

    public static JsonNode Json(string text) => JsonNode.Parse(text.Replace('\'', '"'))!;

    public async Task<HttpResponseMessage> OpenAsync(string line, string? body = null)
    {
        var target = new Uri("http://docker" + line.Split(' ')[1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), target);
        request.Content = body is null ? null : new StringContent(body.Replace('\'', '"'), Encoding.UTF8, "application/json");
        request.Headers.Authorization = Token is null ? null : new("Bearer", Token);
        return await Engine.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Status, a space, and the body.</summary>
    public async Task<string> AskAsync(string line, string? body = null)
    {
        using var response = await OpenAsync(line, body);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    public async Task<JsonNode> OkAsync(string line, string? body = null)
    {
        var answer = await AskAsync(line, body);
        Assert.That(answer, Does.StartWith("20"), line);
        return answer.Length > 4 ? JsonNode.Parse(answer[4..])! : new JsonObject();
    }

    /// <summary>Reads an object, and sends its specification back with a change.</summary>
    public async Task<string> UpdateAsync(string path, Action<JsonNode> change, string query = "")
    {
        var found = await OkAsync($"GET {path}");
        change(found["Spec"]!);
        return await AskAsync($"POST {path}/update?version={found["Version"]!["Index"]}{query}", found["Spec"]!.ToJsonString());
    }

    /// <summary>The stock client, with the token in its configuration.</summary>
    public async Task<(int ExitCode, string Text)> DockerAsync(string? input, params string[] arguments)
    {
        Assume.That(DockerCommand.IsThere, "needs the docker command");
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(Engine.Socket)!, "config.json"), $$$"""{"HttpHeaders":{"Authorization":"Bearer {{{Token}}}"}}""");
        return await DockerCommand.TryAsync(Engine, input, arguments);
    }
}
