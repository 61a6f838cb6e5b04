using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The end of a container, waited for since before it could come: the engine answers at once that it waits, and later with the code.</summary>
internal sealed class ContainerExit : IDisposable
{
    private readonly HttpResponseMessage _answer;

    /// <param name="client">Of the engine.</param>
    /// <param name="container">Its ID or name.</param>
    /// <param name="condition"><c>next-exit</c>, <c>removed</c>, or empty for a container that runs.</param>
    public ContainerExit(EngineClient client, string container, string condition = "") =>
        _answer = client.Send(HttpMethod.Post, $"/containers/{Query.Name(container)}/wait{(condition.Length > 0 ? "?condition=" + condition : "")}");

    /// <summary>Its exit code, with which this program ends as well. Blocks until it has ended.</summary>
    public int Wait()
    {
        using var body = new MemoryStream();
        _answer.Content.ReadAsStream().CopyTo(body);
        var result = Json.Parse(body.ToArray()).Read<ContainerWaitResponse>();
        if (result.Error?.Message is { Length: > 0 } error)
        {
            throw new CliException($"Error waiting for container: {error}", 125);
        }

        return (int)result.StatusCode;
    }

    public void Dispose() => _answer.Dispose();
}
