using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Volumes;

public sealed partial class VolumeStore
{
    // linux/fs.h
    private const uint RenameExchange = 2;

    internal string Folder => _folder;

    internal ILogger Logger => _logger;

    internal bool HasIncoming => StoredPath.IsFolder(Path.Combine(_folder, ".incoming"));

    /// <summary>A folder on the same file system for snapshots of volumes, which this store does not list.</summary>
    internal string SnapshotFolder => Path.Combine(_folder, ".snapshots");

    /// <summary>Called with a volume's lock when a task is about to mount it, and no other container has it.</summary>
    internal Action<string>? BeforeFirstMount { get; set; }

    /// <summary>Gives each of two paths what the other has, at once.</summary>
    internal static void Exchange(string one, string other)
    {
        if (RenameAt2(AT_FDCWD, one, AT_FDCWD, other, RenameExchange) != 0)
        {
            LinuxException.ThrowLast($"exchange {one} and {other}");
        }
    }

    /// <summary>The task starts whatever becomes of <see cref="BeforeFirstMount"/>.</summary>
    internal void PrepareFirstMount(string name)
    {
        try
        {
            BeforeFirstMount?.Invoke(name);
        }
        catch (IOException failure)
        {
            LogNotConverted(_logger, name, failure.Message);
        }
    }

    /// <summary>Removes a volume from the store by moving its folder to another path of the file system.</summary>
    internal void MoveOut(string name, string path)
    {
        Directory.Move(Path.Combine(_folder, name), path);
        DurableFile.SyncFolder(_folder);
        Happened?.Invoke("destroy", name);
    }

    /// <summary>A store on the same file system for volumes that are still being copied. This store does not list them.</summary>
    internal VolumeStore OpenIncoming() => new(Path.Combine(_folder, ".incoming"), _time, _logger);

    /// <summary>
    /// Gives a complete volume of <paramref name="incoming"/> its name in this store. A volume that has the name is renamed, never
    /// deleted, and a crash at any point leaves the name with either the old or the new data.
    /// </summary>
    /// <returns>The new name of the volume that was replaced; empty if there was none.</returns>
    internal string Install(VolumeStore incoming, string id, string name, Action check)
    {
        var (folder, aside) = (Path.Combine(_folder, name), "");
        lock (LockOf(name))
        {
            check();
            Users.Touch(name);
            aside = StoredPath.IsFolder(folder) ? AsideName(name) : "";
            var arrived = aside.Length > 0 ? Path.Combine(_folder, aside) : folder;
            Directory.Move(Path.Combine(incoming._folder, id), arrived);
            DurableFile.SyncFolder(incoming._folder);
            if (aside.Length > 0)
            {
                Exchange(arrived, folder);
            }

            DurableFile.SyncFolder(_folder);
        }

        Happened?.Invoke("create", name);
        return aside;
    }

    /// <summary>Renames a volume as if another one had replaced it.</summary>
    internal void SetAside(string name) => Install(this, name, AsideName(name), () => Users.Touch(name));

    /// <summary>Gives a volume a name that no prune deletes, unless <paramref name="check"/> throws. Returns that name.</summary>
    internal string SetAsideProtected(string name, Action check, string? newName = null)
    {
        var aside = SetAsideNames.For(newName ?? name, _time.GetUtcNow());
        lock (LockOf(name))
        {
            check();
            Users.Touch(name);
            MoveOut(name, Path.Combine(_folder, aside));
        }

        Happened?.Invoke("create", aside);
        return aside;
    }

    /// <summary>The name of the copy that had this name last; null if there is none.</summary>
    internal string? LatestReplaced(string name) => Directory.GetDirectories(_folder).Select(Path.GetFileName)
        .Where(other => ReplacedName().Match(other!).Groups[1].Value == Stem(name)).Max(StringComparer.Ordinal);

    private static string Stem(string name) => name[..Math.Min(name.Length, 200)];

    /// <summary>It may be all that is left of the writes before a restore or an import, or if a move's target is lost.</summary>
    private bool IsLatestReplaced(string name) => ReplacedName().Match(name) is { Success: true } match
        && LatestReplaced(match.Groups[1].Value) == name;

    private string AsideName(string name) =>
        string.Create(CultureInfo.InvariantCulture, $"{Stem(name)}.replaced-{_time.GetUtcNow():yyyyMMdd-HHmmss-fff}");

    [GeneratedRegex(@"^(.+)\.replaced-[0-9]{8}-[0-9]{6}-[0-9]{3}\z")]
    private static partial Regex ReplacedName();

    [LoggerMessage(4260, LogLevel.Warning, "Volume {Name} stays a plain folder, whose standby copies need a longer freeze: {Reason}")]
    private static partial void LogNotConverted(ILogger logger, string name, string reason);

    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenameAt2(int oldFolder, string oldPath, int newFolder, string newPath, uint flags);
}
