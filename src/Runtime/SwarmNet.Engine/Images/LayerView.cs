using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Images;

/// <summary>
/// The merged file tree of an image, read from its layer folders without mounting: upper layers hide lower ones, whiteouts and
/// opaque folders are honoured, links are followed inside the tree only.
/// </summary>
/// <param name="layers">Folders of the layers, lowest first.</param>
internal sealed class LayerView(IReadOnlyList<string> layers)
{
    private const int MaxLinks = 40;

    // Of passwd and group files; Debian's have 1 KB.
    private const ulong MaxTextBytes = 1 << 20;

    /// <summary>The folders of the layers, lowest first.</summary>
    public IReadOnlyList<string> Layers => layers;

    /// <summary>
    /// The contents of a small text file; null when the image has none there. Anything else of that name, a device or a pipe, would be read without end.
    /// </summary>
    /// <exception cref="ImageException">It is no file, or has more than 1 MiB.</exception>
    public string? ReadText(string path)
    {
        if (Find(path) is not { File: { } file })
        {
            return null;
        }

        var status = FileNodes.TryGetStatus(file)!.Value;
        using var text = S_ISREG(status.stx_mode) && status.stx_size <= MaxTextBytes
            ? new StreamReader(FileNodes.OpenRead(file))
            : throw new ImageException(ImageError.Invalid, $"{path} of the image is no file of at most 1 MiB");
        return text.ReadToEnd();
    }

    /// <summary>This tree with one more layer on top, which nothing writes to meanwhile.</summary>
    public LayerView With(string layer) => new([.. layers, layer]);

    /// <summary>The path free of links when the image has a folder there; null otherwise.</summary>
    public string? FindFolder(string path) =>
        Find(path) is var (canonical, file) && file is not null && FileNodes.IsDirectory(file) ? canonical : null;

    /// <summary>The path free of links, whether the image has something there or not.</summary>
    public string Resolve(string path) => Find(path).Canonical;

    /// <summary>The names in a folder, its path free of links; those of lower layers that do not show among them, which <see cref="Locate"/> knows.</summary>
    public IEnumerable<string> List(string folder) =>
        layers.Select(layer => layer + folder).Where(FileNodes.IsDirectory).SelectMany(FileNodes.List).Distinct();

    /// <summary>Where on this host the entry is that shows at a path free of links; null when there is none.</summary>
    public string? Locate(string path) => Lookup([.. Names(path)]);

    private (string Canonical, string? File) Find(string path)
    {
        var todo = new Stack<string>(Names(path).Reverse());
        var done = new List<string>();
        var links = 0;
        while (todo.TryPop(out var name))
        {
            if (name == "..")
            {
                done.RemoveRange(Math.Max(done.Count - 1, 0), Math.Min(done.Count, 1));
                continue;
            }

            done.Add(name);
            if (Lookup(done) is { } file && FileNodes.TryGetStatus(file) is { } status && S_ISLNK(status.stx_mode))
            {
                if (++links > MaxLinks)
                {
                    return ("", null);
                }

                var target = FileNodes.TryReadLink(file)!;
                done.RemoveAt(done.Count - 1);
                if (target.StartsWith('/'))
                {
                    done.Clear();
                }

                foreach (var part in Names(target).Reverse())
                {
                    todo.Push(part);
                }
            }
        }

        return ("/" + string.Join('/', done), Lookup(done));
    }

    private static IEnumerable<string> Names(string path) => path.Split('/').Where(n => n.Length > 0 && n != ".");

    // The host path in the highest layer that says anything about it; the parents are known to be no links.
    private string? Lookup(List<string> names)
    {
        for (var i = layers.Count - 1; i >= 0; i--)
        {
            var (path, isOpaque) = (layers[i], false);
            for (var n = 0; n < names.Count; n++)
            {
                path += "/" + names[n];
                if (FileNodes.TryGetStatus(path) is not { } status)
                {
                    break;
                }

                if (S_ISCHR(status.stx_mode) && status is { stx_rdev_major: 0, stx_rdev_minor: 0 })
                {
                    return null;
                }

                if (n == names.Count - 1)
                {
                    return path;
                }

                // A file hides a folder of that name below.
                if (!S_ISDIR(status.stx_mode))
                {
                    return null;
                }

                // What lower layers have in an opaque folder does not show.
                isOpaque |= FileNodes.TryGetAttribute(path, "trusted.overlay.opaque") is [(byte)'y'];
            }

            if (isOpaque || names.Count == 0)
            {
                return isOpaque ? null : path;
            }
        }

        return null;
    }
}
