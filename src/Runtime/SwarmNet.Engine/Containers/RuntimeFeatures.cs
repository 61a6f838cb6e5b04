using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>What an OCI runtime supports, among the settings that some runtimes ignore without an error.</summary>
/// <param name="Name">The runtime and its version, for messages.</param>
internal sealed partial record RuntimeFeatures(string Name)
{
    /// <summary>The mount option <c>rro</c>: crun 1.4, runc 1.1.</summary>
    public bool HasRecursiveReadOnly { get; init; }

    /// <summary>False for a runtime built without libseccomp.</summary>
    public bool HasSeccomp { get; init; } = true;

    /// <summary>A seccomp profile's <c>defaultErrnoRet</c>: crun 0.19.</summary>
    public bool HasDefaultErrno { get; init; } = true;

    /// <summary>False for a crun built without libcap.</summary>
    public bool HasCapabilities { get; init; } = true;

    /// <summary>Reads what the runtime says of itself.</summary>
    /// <param name="version">The output of <c>--version</c>.</param>
    /// <param name="features">The output of <c>features</c> (crun 1.8.6, runc 1.1); empty without that command.</param>
    public static RuntimeFeatures Parse(string version, string features)
    {
        var known = new RuntimeFeatures(version.Split('\n')[0].Trim());
        if (CrunVersion().Match(version) is { Success: true } match && Version.TryParse(match.Groups[1].ValueSpan, out var crun))
        {
            var flags = version.Split(' ', '\n');
            known = known with
            {
                HasRecursiveReadOnly = crun >= new Version(1, 4),
                HasDefaultErrno = crun >= new Version(0, 19),
                HasSeccomp = flags.Contains("+SECCOMP"),
                HasCapabilities = flags.Contains("+CAP"),
            };
        }

        try
        {
            var document = JsonNode.Parse(features);
            return known with
            {
                HasRecursiveReadOnly = document?["mountOptions"]?.AsArray().Any(name => (string?)name == "rro")
                    ?? known.HasRecursiveReadOnly,
                HasSeccomp = (bool?)document?["linux"]?["seccomp"]?["enabled"] ?? known.HasSeccomp,
            };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return known;
        }
    }

    /// <summary>Refuses a <c>config.json</c> whose confinement the runtime would ignore.</summary>
    /// <exception cref="ContainerException">It would.</exception>
    public void Check(JsonObject bundle)
    {
        var seccomp = bundle["linux"]?["seccomp"];
        var problem = !HasCapabilities ? "was built without libcap and cannot limit capabilities: install a build that has it"
            : seccomp is null ? null
            : !HasSeccomp ? "was built without seccomp: install a build that has it, or run the container with seccomp unconfined"
            : !HasDefaultErrno && seccomp["defaultErrnoRet"] is { } error && error.ToJsonString() != $"{EPERM}"
                ? "ignores the seccomp profile's defaultErrnoRet: install crun 0.19 or later, or remove that field"
            : null;
        if (problem is not null)
        {
            throw new ContainerException($"this node's OCI runtime ({Name}) {problem}");
        }
    }

    [GeneratedRegex(@"^crun version (\d+\.\d+)")]
    private static partial Regex CrunVersion();
}
