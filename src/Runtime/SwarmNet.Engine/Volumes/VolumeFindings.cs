using System.Collections.Concurrent;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes;

/// <summary>What the watches of a node have found in its volumes, for its reports. Thread-safe.</summary>
internal sealed class VolumeFindings
{
    private readonly ConcurrentDictionary<string, VolumeContents> _contents = new(StringComparer.Ordinal);

    /// <summary>Handlers must not block.</summary>
    public event Action? Changed;

    public VolumeContents Of(string name) => _contents.GetValueOrDefault(name);

    public void Set(string name, VolumeContents contents)
    {
        if (Of(name) == contents)
        {
            return;
        }

        if (contents == VolumeContents.Unknown)
        {
            _contents.TryRemove(name, out _);
        }
        else
        {
            _contents[name] = contents;
        }

        Changed?.Invoke();
    }
}
