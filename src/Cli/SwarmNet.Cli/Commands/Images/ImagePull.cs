using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary>Brings an image from its registry to the engine.</summary>
internal static class ImagePull
{
    /// <param name="context">The engine, and the credentials.</param>
    /// <param name="reference">With a tag or digest; without one, all tags are pulled.</param>
    /// <param name="platform">Such as <c>linux/arm64</c>; empty for the engine's.</param>
    /// <param name="output">For its progress.</param>
    /// <param name="quiet">Shows none.</param>
    public static void Run(CliContext context, string reference, string platform, TextWriter output, bool quiet)
    {
        var at = reference.IndexOf('@', StringComparison.Ordinal);
        var (repository, tag) = at > 0 ? (reference[..at], reference[(at + 1)..]) : ImageCommands.Split(reference);
        var query = new Query { ["fromImage"] = repository, ["tag"] = tag };
        if (platform.Length > 0)
        {
            query["platform"] = platform;
        }

        using var response = context.Client.Send(HttpMethod.Post, $"/images/create?{query}", headers: RegistryAuth.Headers(context.EngineChoice.Config, reference));
        JsonMessages.Print(response.Content.ReadAsStream(), output, quiet);
    }
}
