using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Grammar;

namespace SwarmNet.Protocol;

/// <summary>What managers and nodes agree on for <see cref="ImageBroker"/>.</summary>
public static class ImageSharing
{
    /// <summary>Bytes of an image in one message; the last of a part may have fewer.</summary>
    public const int ChunkBytes = 256 << 10;

    /// <summary>Most names that one node offers.</summary>
    public const int MaxOffers = 4096;

    /// <summary>Most transfers that run in a swarm; further ones wait.</summary>
    public const int MaxTransfers = 32;

    /// <summary>Most transfers to one node, waiting ones included; further ones are refused.</summary>
    public const int MaxTransfersPerNode = 4;

    /// <summary>Whether a name has a digest, by which the image can be verified.</summary>
    public static bool IsPinned(string image) => image.Contains('@', StringComparison.Ordinal);

    /// <summary>The key under which a node offers an image by its ID, whatever names the image has there.</summary>
    public static ulong KeyOfId(string id) => KeyOf("@" + id);

    /// <summary>A hash that is the same for all spellings of an image's name. It only tells whom to ask, and proves nothing.</summary>
    public static ulong KeyOf(string image)
    {
        var (repository, tag, digest) = ImageParts.Split(image);
        foreach (var prefix in (string[])["index.docker.io/", "docker.io/", "library/"])
        {
            repository = repository.StartsWith(prefix, StringComparison.Ordinal) ? repository[prefix.Length..] : repository;
        }

        var name = digest is null ? $"{repository}:{tag ?? "latest"}" : $"{repository}@{digest}";
        return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
    }
}
