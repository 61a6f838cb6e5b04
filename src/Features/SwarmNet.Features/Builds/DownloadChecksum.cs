using System.Security.Cryptography;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary><c>ADD --checksum</c>, which buildah 1.28 lacks. The file is downloaded in a stage of its own, and checked here.</summary>
internal static class DownloadChecksum
{
    public const string Folder = "/download";

    /// <summary>Checks the only file in <see cref="Folder"/>. Blocks.</summary>
    /// <exception cref="ApiException">It has another digest.</exception>
    public static void Verify(CopyStep step, LayerView files)
    {
        var algorithm = step.Checksum!.Split(':')[0];
        using var file = FileNodes.OpenRead(files.Locate($"{Folder}/{files.List(Folder).Single()}")!);
        var actual = $"{algorithm}:{Convert.ToHexStringLower(CryptographicOperations.HashData(new(algorithm.ToUpperInvariant()), file))}";
        if (actual != step.Checksum)
        {
            throw new ApiException(
                400, $"ADD on line {step.Instruction.Line} failed: the download has the digest {actual}, and not {step.Checksum}");
        }
    }
}
