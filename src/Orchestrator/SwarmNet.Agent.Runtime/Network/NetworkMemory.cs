using SwarmNet.Engine.Networks;

namespace SwarmNet.Agent.Network;

/// <summary>
/// A folder that remembers what the network's kernel objects stand for, across restarts of the daemon but not of the host. Losing it costs a moment without
/// remote endpoints after a restart and nothing else, so nothing is flushed to the disk and what cannot be read counts as not there.
/// </summary>
internal sealed class NetworkMemory
{
    private const string NetworkPrefix = "net-";
    private const string Extension = ".json";
    private readonly string _folder;

    public NetworkMemory(string folder)
    {
        _folder = folder;
        Directory.CreateDirectory(folder);
    }

    public RememberedNode Node => NodeFile.Read().FirstOrDefault() ?? new RememberedNode();

    public IReadOnlyList<RememberedNetwork> Networks =>
    [
        .. Directory.GetFiles(_folder, $"{NetworkPrefix}*{Extension}*")
            .Select(path => path[..(path.LastIndexOf(Extension, StringComparison.Ordinal) + Extension.Length)]).Distinct()
            .Select(path => new NetworkJournal(path).Read()).OfType<RememberedNetwork>(),
    ];

    private JsonJournal<RememberedNode> NodeFile => new(Path.Combine(_folder, "node.json"), NetworkMemoryJson.Default.RememberedNode);

    public void Save(RememberedNode node) => NodeFile.Write(node);

    /// <summary>A network has one writer at a time.</summary>
    public NetworkJournal Open(string networkId) => new(Path.Combine(_folder, NetworkPrefix + networkId + Extension));

    public void Clear()
    {
        foreach (var path in Directory.GetFiles(_folder))
        {
            File.Delete(path);
        }
    }
}
