namespace SwarmNet.Features.Builds;

/// <summary>The names that have a meaning in the archive of a build context.</summary>
internal static class ContextLayout
{
    /// <summary>The folder of the archive in which our client sends the Dockerfile, secrets and additional contexts.</summary>
    public const string Attachments = ".swarmnet-build";

    public const string IgnoreFile = ".dockerignore";

    public static string SecretEntry(string id) => "secret-" + ContextFiles.Hash(id);

    public static string ContextEntry(string name) => "context-" + ContextFiles.Hash(name);
}
