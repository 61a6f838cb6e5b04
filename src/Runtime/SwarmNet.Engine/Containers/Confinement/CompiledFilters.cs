using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>
/// The seccomp filters that crun has compiled, for later containers. Debian's crun compiles the filter at each start, which takes as long
/// as the rest of that start. They are kept in memory, so none outlives the kernel that it was made for. Thread-safe.
/// </summary>
internal sealed class CompiledFilters
{
    private const string Annotation = "run.oci.seccomp_bpf_data";
    private const int MaxFilters = 64;
    private const int InstructionBytes = 8;

    private readonly ConcurrentDictionary<string, string> _filters = new(StringComparer.Ordinal);

    /// <summary>Gives a bundle its compiled filter and returns null, or returns the key for <see cref="Learn"/>.</summary>
    /// <param name="bundle">Its rules already reflect the container's capabilities.</param>
    /// <param name="own">The container's own annotations.</param>
    /// <param name="runtime">Identifies the program, and changes when that is replaced.</param>
    public string? Apply(JsonObject bundle, IEnumerable<string> own, string runtime)
    {
        if (own.Any(name => name.StartsWith("run.oci.seccomp", StringComparison.Ordinal)))
        {
            return null;
        }

        var annotations = (bundle["annotations"] ??= new JsonObject()).AsObject();
        annotations.Remove(Annotation);
        if (bundle["linux"]?["seccomp"] is not { } rules)
        {
            return null;
        }

        var key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{runtime}\n{rules.ToJsonString()}")));
        if (!_filters.TryGetValue(key, out var filter))
        {
            return key;
        }

        annotations[Annotation] = filter;
        return null;
    }

    /// <summary>Keeps the filter in the runtime's state of a container that has started.</summary>
    public void Learn(string key, string stateFolder)
    {
        try
        {
            if (_filters.Count < MaxFilters && File.ReadAllBytes(Path.Combine(stateFolder, "seccomp.bpf")) is { Length: > 0 } filter
                && filter.Length % InstructionBytes == 0)
            {
                _filters[key] = Convert.ToBase64String(filter);
            }
        }
        catch (IOException)
        {
            // The container has ended already, and the next one compiles the filter again.
        }
    }
}
