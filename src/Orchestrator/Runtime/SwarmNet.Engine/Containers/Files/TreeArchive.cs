using System.Formats.Tar;
using System.Text;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>
/// Writes files of a tree that a container may change meanwhile into a tar archive: with owners, modes, times, devices, hard links and attributes. Links are archived as
/// what they say, and none is followed.
/// </summary>
internal sealed class TreeArchive(ScopedTree tree, Stream target) : IDisposable
{
    private static readonly UTF8Encoding _strict = new(false, throwOnInvalidBytes: true);

    private readonly TarWriter _tar = new(target, TarEntryFormat.Pax, leaveOpen: true);
    private readonly Dictionary<(uint Major, uint Minor, ulong Inode), string> _names = [];

    /// <summary>Adds what is at a path, a folder with all that is in it.</summary>
    /// <param name="path">In the tree, free of links.</param>
    /// <param name="name">In the archive.</param>
    /// <param name="isShown">Whether what is mounted at a place belongs to it; otherwise it is empty.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    public void AddAll(string path, string name, Func<ScopedFile, bool> isShown, CancellationToken cancellationToken)
    {
        // Without recursion: how deep its folders are is the container's choice.
        var todo = new Stack<(string Path, string Name)>([(path, name)]);
        while (todo.TryPop(out var next))
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var file = tree.FindPlain(next.Path);
            if (file is null)
            {
                continue; // gone meanwhile
            }

            var isEmpty = file.IsMountPoint && !isShown(file);
            Add(file, next.Name, isEmpty);
            if (file.IsFolder && !isEmpty)
            {
                foreach (var inner in file.List().Reverse())
                {
                    todo.Push(($"{next.Path}/{inner}", $"{next.Name.TrimEnd('/')}/{inner}"));
                }
            }
        }
    }

    /// <summary>Adds one file, or a folder without what is in it.</summary>
    public void Add(ScopedFile file, string name, bool isEmpty = false)
    {
        var status = file.Status;
        TarEntryType? type = file.IsFolder ? TarEntryType.Directory
            : S_ISREG(status.stx_mode) ? TarEntryType.RegularFile
            : file.IsLink ? TarEntryType.SymbolicLink
            : S_ISCHR(status.stx_mode) ? TarEntryType.CharacterDevice
            : S_ISBLK(status.stx_mode) ? TarEntryType.BlockDevice
            : S_ISFIFO(status.stx_mode) ? TarEntryType.Fifo : null;
        if (type is null)
        {
            return; // a socket, which means nothing without the process that listens
        }

        var link = file.IsLink ? file.ReadLink() : "";
        if (!file.IsFolder && status.stx_nlink > 1 && !_names.TryAdd(file.Identity, name))
        {
            (type, link) = (TarEntryType.HardLink, _names[file.Identity]);
        }

        var entry = NewEntry(type.Value, file.IsFolder ? name.TrimEnd('/') + "/" : name, link, type == TarEntryType.HardLink ? [] : Attributes(file, name));
        entry.Uid = (int)status.stx_uid;
        entry.Gid = (int)status.stx_gid;
        entry.Mode = (UnixFileMode)(ushort)(status.stx_mode & 0xFFF);
        entry.ModificationTime = DateTimeOffset.FromUnixTimeSeconds(status.stx_mtime.tv_sec).AddTicks(status.stx_mtime.tv_nsec / 100);
        switch (type)
        {
            case TarEntryType.CharacterDevice or TarEntryType.BlockDevice:
                (entry.DeviceMajor, entry.DeviceMinor) = ((int)status.stx_rdev_major, (int)status.stx_rdev_minor);
                break;
            case TarEntryType.RegularFile when !isEmpty && status.stx_size > 0:
                // By its descriptor: what has its name by now may be a device.
                using (var content = new SizedStream(File.OpenRead(file.Path), (long)(ulong)status.stx_size))
                {
                    entry.DataStream = content;
                    _tar.WriteEntry(entry);
                }

                return;
        }

        _tar.WriteEntry(entry);
    }

    /// <summary>Adds an empty file, for what its name says.</summary>
    public void AddMark(string name) => _tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { ModificationTime = DateTimeOffset.UnixEpoch });

    public void Dispose() => _tar.Dispose();

    /// <summary>Only pax has attributes; and what .NET reads of that has no line feeds in names.</summary>
    private static PosixTarEntry NewEntry(TarEntryType type, string name, string link, List<KeyValuePair<string, string>> attributes)
    {
        PosixTarEntry entry = attributes.Count == 0 && (name + link).Contains('\n', StringComparison.Ordinal) ? new GnuTarEntry(type, name) : new PaxTarEntry(type, name, attributes);
        if (link.Length > 0)
        {
            entry.LinkName = link;
        }

        return entry;
    }

    private static List<KeyValuePair<string, string>> Attributes(ScopedFile file, string name)
    {
        var kept = new List<KeyValuePair<string, string>>();
        foreach (var (key, value) in file.ReadAttributes().Where(attribute => LayerUnpacker.IsKept(attribute.Key)))
        {
            try
            {
                kept.Add(KeyValuePair.Create(LayerUnpacker.AttributePrefix + key, _strict.GetString(value)));
            }
            catch (DecoderFallbackException e)
            {
                throw new ContainerException($"the attribute {key} of {name} cannot be archived: it has bytes above 0x7f", inner: e);
            }
        }

        return kept;
    }
}
