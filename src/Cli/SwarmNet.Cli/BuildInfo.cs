using System.Runtime.InteropServices;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli;

/// <summary>What this program is: shown by <c>version</c>.</summary>
internal static class BuildInfo
{
    /// <summary>The product's version, such as <c>0.2.0.560</c>.</summary>
    public static string Version => ProductVersion.Current.Version;

    /// <summary>The commit it was built from, 7 characters; <c>unknown</c> outside a repository.</summary>
    public static string Commit => ProductVersion.Current.Commit ?? "unknown";

    /// <summary>Architecture by Go's name.</summary>
    public static string Architecture => RuntimeInformation.ProcessArchitecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => "amd64",
        System.Runtime.InteropServices.Architecture.Arm64 => "arm64",
        var other => other.ToString(),
    };
}
