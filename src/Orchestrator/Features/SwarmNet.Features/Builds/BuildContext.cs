using SwarmNet.Engine;
using SwarmNet.Engine.Containers.Files;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Builds;

/// <summary>An unpacked build context. Its links cannot lead the daemon to files of the host.</summary>
/// <param name="Dockerfile">The content of the Dockerfile.</param>
/// <param name="IgnoreFile">The content of <c>.dockerignore</c>; empty without one.</param>
internal sealed record BuildContext(byte[] Dockerfile, byte[] IgnoreFile)
{
    public const int MaxFileBytes = 1 << 20;

    /// <summary>Unpacks a tar archive into a new folder. Blocks.</summary>
    /// <exception cref="ApiException">The archive is damaged, or has no Dockerfile.</exception>
    public static BuildContext Unpack(Stream archive, string folder, string dockerfile, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        using var tree = new ScopedTree(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));
        try
        {
            new TreeUnpacker(tree, "/", new UnpackOptions(KeepsKinds: false, Owner: (0, 0))).Unpack(archive, cancellationToken);
        }
        catch (Exception e) when (e is ContainerException || Decompression.IsDamage(e))
        {
            throw new ApiException(400, $"the build context is not a readable tar archive: {e.Message}");
        }

        var name = dockerfile.Length > 0 ? dockerfile : "Dockerfile";
        var content = Read(tree, name) ?? (name == "Dockerfile" ? Read(tree, "dockerfile") : null)
            ?? throw new ApiException(400, $"Cannot locate specified Dockerfile: {name}");
        var ignored = Read(tree, ".dockerignore") ?? [];
        return content.Length > 0 ? new BuildContext(content, ignored is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : ignored)
            : throw new ApiException(400, $"the Dockerfile ({name}) cannot be empty");
    }

    private static byte[]? Read(ScopedTree tree, string name)
    {
        using var file = tree.Find(name);
        return file is null ? null
            : S_ISREG(file.Status.stx_mode) && (ulong)file.Status.stx_size <= MaxFileBytes ? File.ReadAllBytes(file.Path)
            : throw new ApiException(400, $"{name} in the build context must be a regular file of at most 1 MiB");
    }
}
