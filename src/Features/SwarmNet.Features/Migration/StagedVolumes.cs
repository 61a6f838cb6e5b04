using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;

namespace SwarmNet.Features.Migration;

/// <summary>A volume of a Docker Engine.</summary>
internal sealed record SourceVolume(string Name, string Driver, Dictionary<string, string> Labels, Dictionary<string, string> Options)
{
    /// <summary>Whether its data is in the engine's own folder, and not on a device, on a server or with a plugin.</summary>
    public bool IsCopied() => Driver == "local" && Options.Keys.All(key => key == "size");

    public string DataIn(string root) => Path.Combine(root, "volumes", Name, "_data");
}

/// <summary>
/// The copies of Docker's volumes, in a hidden folder of the daemon's volumes where no container can use them. The command copies, and
/// the daemon installs. Every method can be killed at any point and called again.
/// </summary>
/// <param name="root">The daemon's data root.</param>
internal sealed class StagedVolumes(string root)
{
    public string Folder => Path.Combine(root, "volumes", ".migration");

    /// <summary>Whether all volumes have been installed, so that tasks may have written to them.</summary>
    public bool AreInstalled => StoredPath.IsFile(VerifiedFile) && !Waiting().Any();

    // Lists the volumes. It exists only while all of them are equal to those of a stopped Docker.
    private string VerifiedFile => Path.Combine(Folder, ".verified");

    /// <summary>
    /// Renames <paramref name="copy"/>, if it is still there, to <paramref name="path"/>. What had that name is renamed too.
    /// </summary>
    public static void Replace(string path, string copy, DateTimeOffset now)
    {
        if (!StoredPath.IsFolder(copy))
        {
            return;
        }

        if (StoredPath.Exists(path))
        {
            var (name, time) = (Path.GetFileName(path), now.ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture));
            Directory.Move(path, Path.Combine(Path.GetDirectoryName(path)!, $"{name[..Math.Min(name.Length, 200)]}.replaced-{time}"));
        }

        Directory.Move(copy, path);
        DurableFile.SyncFolder(Path.GetDirectoryName(path)!);
        DurableFile.SyncFolder(Path.GetDirectoryName(copy)!);
    }

    /// <summary>Brings the copies of the local volumes up to date. Returns the size of the files that were copied.</summary>
    /// <param name="dockerRoot">Docker's data root.</param>
    /// <param name="volumes">All of Docker's volumes.</param>
    /// <param name="isLive">Whether Docker still runs. If not, the copies can be installed afterwards.</param>
    public long Copy(string dockerRoot, IEnumerable<SourceVolume> volumes, bool isLive)
    {
        var store = new VolumeStore(Folder, TimeProvider.System, NullLogger.Instance);
        DurableFile.Delete(VerifiedFile);
        var local = volumes.Where(volume => volume.Driver == "local").ToList();
        foreach (var staged in store.List().Where(staged => !local.Exists(volume => IsCopyOf(staged, volume))))
        {
            store.Remove(staged.Name);
        }

        long bytes = 0;
        foreach (var volume in local)
        {
            try
            {
                var staged = store.Create(volume.Name, volume.Labels, volume.Options);
                var copy = new VerifiedCopy(volume.DataIn(dockerRoot), staged.Path, Path.Combine(Folder, ".records", volume.Name));
                bytes += volume.IsCopied() ? copy.Run(isLive) : 0;
            }
            catch (Exception e)
                when (e is MigrationException or CopyException or LinuxException && isLive && !StoredPath.IsFolder(volume.DataIn(dockerRoot)))
            {
                // It was removed meanwhile, as an anonymous volume is with its task.
            }
            catch (ContainerException e)
            {
                throw new MigrationException(e.Message);
            }
        }

        if (!isLive)
        {
            DurableFile.SyncTree(Folder);
            DurableFile.Replace(
                VerifiedFile, Encoding.UTF8.GetBytes(string.Concat(local.Select(one => one.Name + "\n"))), DurableFile.Secret);
        }

        return bytes;
    }

    /// <summary>Gives the copies their names. A volume that has such a name becomes <c>NAME.replaced-TIME</c>.</summary>
    public void Install(DateTimeOffset now)
    {
        if (!StoredPath.IsFile(VerifiedFile))
        {
            throw new MigrationException("The copies of Docker's volumes have not been verified. Run \"swarm migrate\".");
        }

        foreach (var name in Waiting().ToList())
        {
            Replace(Path.Combine(root, "volumes", name), Path.Combine(Folder, name), now);
        }
    }

    /// <summary>Deletes the copies that were not installed.</summary>
    public void Discard()
    {
        DurableFile.Delete(VerifiedFile);
        FileTree.Remove(Folder);
    }

    private static bool IsCopyOf(VolumeRecord staged, SourceVolume volume) =>
        staged.Name == volume.Name && staged.Options.ToHashSet().SetEquals(volume.Options)
            && staged.Labels.ToHashSet().SetEquals(volume.Labels);

    private IEnumerable<string> Waiting() => File.ReadLines(VerifiedFile).Where(name => StoredPath.IsFolder(Path.Combine(Folder, name)));
}
