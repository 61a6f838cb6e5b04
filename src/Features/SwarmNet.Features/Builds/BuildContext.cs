using SwarmNet.Engine;
using SwarmNet.Engine.Containers.Files;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static SwarmNet.Features.Builds.ContextLayout;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Builds;

/// <summary>Unpacks a build context. Its links cannot lead the daemon to files of the host.</summary>
internal static class BuildContext
{
    public const int MaxFileBytes = 1 << 20;

    /// <summary>The path of an unpacked attachment.</summary>
    public static string Attached(string work, string entry) => Checked($"{work}/{Attachments}/{entry}");

    /// <summary>Unpacks a tar archive into <c>context</c> in a build's folder, and returns the Dockerfile. Blocks.</summary>
    /// <returns>Also whether the names, modes and contents of its files say all about them.</returns>
    /// <exception cref="ApiException">The archive is damaged, or has no Dockerfile.</exception>
    public static (string Dockerfile, bool IsPlain) Unpack(
        Stream archive, string work, BuildRequest request, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(work, "context");
        Directory.CreateDirectory(folder);
        using var tree = new ScopedTree(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));
        var unpacker = new TreeUnpacker(tree, "/", new UnpackOptions(KeepsKinds: false, Owner: (0, 0), IsTemporary: true));
        try
        {
            unpacker.Unpack(archive, cancellationToken);
        }
        catch (Exception e) when (e is ContainerException || Decompression.IsDamage(e))
        {
            throw new ApiException(400, $"the build context is not a readable tar archive: {e.Message}");
        }

        var name = request.Dockerfile.Length > 0 ? request.Dockerfile : "Dockerfile";
        var content = Read(tree, name) ?? (name == "Dockerfile" ? Read(tree, "dockerfile") : null)
            ?? throw new ApiException(400, $"Cannot locate specified Dockerfile: {name}");
        if (request.HasAttachments)
        {
            Directory.Move(Checked($"{folder}/{Attachments}"), $"{work}/{Attachments}");
        }
        else if ((Read(tree, name + IgnoreFile) ?? Read(tree, IgnoreFile)) is { } ignored)
        {
            var kept = new ContextFiles(folder, new(ignored.Split('\n'))).Paths;
            foreach (var path in new ContextFiles(folder, new([])).Paths.Except(kept).Reverse())
            {
                FileTree.Remove($"{folder}/{path}");
            }
        }

        return content.Length > 0 ? (content, !unpacker.HasRareEntries)
            : throw new ApiException(400, $"the Dockerfile ({name}) cannot be empty");
    }

    private static string Checked(string path) =>
        FileNodes.TryGetStatus(path) is { } status && (S_ISREG(status.stx_mode) || S_ISDIR(status.stx_mode)) ? path
            : throw new ApiException(400, $"the build context lacks the attachment {Path.GetFileName(path)} that the request names");

    private static string? Read(ScopedTree tree, string name)
    {
        using var file = tree.Find(name);
        return file is null ? null
            : S_ISREG(file.Status.stx_mode) && (ulong)file.Status.stx_size <= MaxFileBytes ? File.ReadAllText(file.Path)
            : throw new ApiException(400, $"{name} in the build context must be a regular file of at most 1 MiB");
    }
}
