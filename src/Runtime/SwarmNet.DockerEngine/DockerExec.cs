using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

/// <summary>A further process in one of the engine's containers. The engine has no call that ends it.</summary>
internal static class DockerExec
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="IOwnedContainers.RunAsync"/>
    public static async Task<(int ExitCode, string Output)> RunAsync(DockerApi engine, string containerId, ExecRequest request, CancellationToken cancellationToken)
    {
        var made = await engine.AskAsync(HttpMethod.Post, $"/containers/{containerId}/exec", cancellationToken, new JsonObject
        {
            ["Cmd"] = Texts(request.Command),
            ["Env"] = Texts(request.Environment),
            ["User"] = request.User,
            ["WorkingDir"] = request.WorkingFolder,
            ["AttachStdout"] = true,
            ["AttachStderr"] = true,
        });
        var (path, tail) = ($"/exec/{(string?)made?["Id"]}", new OutputTail());
        using var start = new StringContent("{}", Encoding.UTF8, "application/json");
        await using (var frames = await engine.OpenAsync(HttpMethod.Post, path + "/start", cancellationToken, body: start))
        {
            // As in a LogStream.
            var header = new byte[8];
            while (await frames.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken) == header.Length)
            {
                await tail.ReadAsync(frames, BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4)), cancellationToken);
            }
        }

        while (true)
        {
            if (await engine.AskAsync(HttpMethod.Get, path + "/json", cancellationToken) is { } state && (bool?)state["Running"] != true && (int?)state["ExitCode"] is { } exitCode)
            {
                return (exitCode, tail.ToString());
            }

            await Task.Delay(s_pause, cancellationToken);
        }
    }

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)JsonValue.Create(text)!)]);
}
