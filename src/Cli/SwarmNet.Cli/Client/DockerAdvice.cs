using System.Text.RegularExpressions;

namespace SwarmNet.Cli.Client;

/// <summary>The API's errors advise <c>docker</c> commands, and clients match on those texts. A host may have only <c>swarm</c>.</summary>
internal static partial class DockerAdvice
{
    /// <summary>The message with the quoted commands as <c>swarm</c> spells them.</summary>
    public static string ForSwarm(string message) => QuotedCommand().Replace(message, "swarm ");

    // Not "docker run", which is advice for a Docker Engine.
    [GeneratedRegex("""(?<=["'])docker (?:swarm (?=init|join|leave|unlock|ca )|(?=info"|kill"|service ))""")]
    private static partial Regex QuotedCommand();
}
