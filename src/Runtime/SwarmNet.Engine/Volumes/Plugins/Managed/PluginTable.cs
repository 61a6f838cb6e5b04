using System.Collections.Concurrent;
using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>The records of the installed plugins: a folder for each, which appears and disappears in one step.</summary>
internal sealed class PluginTable
{
    private const string FileName = "plugin.json";
    private const string Unused = ".unused";

    private readonly string _folder;
    private readonly string _sockets;
    private readonly ConcurrentDictionary<string, ManagedPlugin> _plugins = new(StringComparer.Ordinal);
    private readonly List<string> _unreadable = [];

    public PluginTable(string folder, string sockets)
    {
        // The mount table has paths without symbolic links.
        (_folder, _sockets) = (Path.GetFullPath(ScopedPath.Resolve("/", folder, followLast: true)), sockets);
        foreach (var path in StoredPath.IsFolder(_folder) ? Directory.GetDirectories(_folder) : [])
        {
            try
            {
                Read(path);
            }
            catch (Exception)
            {
                // Damaged bytes can cause any exception.
                _unreadable.Add(path);
            }
        }
    }

    public IReadOnlyList<ManagedPlugin> All => [.. _plugins.Values.OrderBy(plugin => plugin.Name, StringComparer.Ordinal)];

    /// <summary>The folders whose record could not be read, until an operator deletes them.</summary>
    public IReadOnlyList<string> Unreadable => _unreadable.FindAll(StoredPath.IsFolder);

    /// <summary>The plugin with that whole id or that name, in which <c>:latest</c> is optional.</summary>
    public ManagedPlugin? Find(string name) => _plugins.IsEmpty ? null : _plugins.GetValueOrDefault(name)
        ?? (ImageReference.TryParse(name, out var parsed, out _) ? _plugins.Values.FirstOrDefault(one => one.Name == $"{parsed}") : null);

    public ManagedPlugin Save(PluginFile file)
    {
        var plugin = new ManagedPlugin(file, _folder, _sockets);
        var folder = _plugins.ContainsKey(file.Id) ? plugin.Folder : plugin.Folder + Unused;
        Directory.CreateDirectory(folder, LayerStore.OwnerOnly);
        DurableFile.Replace(
            Path.Combine(folder, FileName), JsonSerializer.SerializeToUtf8Bytes(file, PluginVolumeJson.Default.PluginFile),
            DurableFile.Secret);
        if (folder != plugin.Folder)
        {
            Directory.Move(folder, plugin.Folder);
            DurableFile.SyncFolder(_folder);
        }

        return _plugins[file.Id] = plugin;
    }

    /// <summary>Nothing may be mounted in its folder.</summary>
    public void Delete(ManagedPlugin plugin)
    {
        Directory.Move(plugin.Folder, plugin.Folder + Unused);
        _plugins.TryRemove(plugin.Id, out _);
        DurableFile.SyncFolder(_folder);
        FileTree.Remove(plugin.Folder + Unused);
    }

    private void Read(string folder)
    {
        if (folder.EndsWith(Unused, StringComparison.Ordinal))
        {
            FileTree.Remove(folder);
            return;
        }

        var file = JsonSerializer.Deserialize(File.ReadAllBytes(Path.Combine(folder, FileName)), PluginVolumeJson.Default.PluginFile);
        _plugins[Path.GetFileName(folder)] = file?.Id == Path.GetFileName(folder) && ImageReference.IsDigest(file.ImageId)
            ? new ManagedPlugin(file, _folder, _sockets) : throw new JsonException("The record is not this plugin's.");
    }
}
