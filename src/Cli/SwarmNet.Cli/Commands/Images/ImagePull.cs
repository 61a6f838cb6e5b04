using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary>Brings an image from its registry to the engine.</summary>
internal static class ImagePull
{
    /// <param name="context">The engine, and the credentials.</param>
    /// <param name="reference">With a tag or digest.</param>
    /// <param name="platform">Such as <c>linux/arm64</c>; empty for the engine's.</param>
    /// <param name="output">For its progress.</param>
    /// <param name="quiet">Shows none.</param>
    public static void Run(CliContext context, string reference, string platform, TextWriter output, bool quiet)
    {
        var at = reference.IndexOf('@', StringComparison.Ordinal);
        var cut = at > 0 ? at : reference.LastIndexOf(':');
        var query = new Query { ["fromImage"] = reference[..cut], ["tag"] = reference[(cut + 1)..] };
        if (platform.Length > 0)
        {
            query["platform"] = platform;
        }

        using var response = context.Client.Send(HttpMethod.Post, $"/images/create?{query}", headers: RegistryAuth.Headers(context.EngineChoice.Config, reference));
        JsonMessages.Print(response.Content.ReadAsStream(), output, quiet);
    }
}
