namespace SwarmNet.Protocol;

/// <summary>The error for a standalone container that may not join an overlay.</summary>
internal static class AttachRefusal
{
    /// <summary>Adds the ways out to Docker's sentence for a network that is not attachable. Any other error stays as it is.</summary>
    public static string Explain(string error) => error.EndsWith("not manually attachable", StringComparison.Ordinal)
        ? $"{error}: use `swarm project run` in a project, or create the network with --attachable (in a file, `attachable: true`)"
        : error;
}
