using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// The images that a manager last asked this node to keep. The list is stored, because a prune also runs while no manager answers, and
/// such an image may be in no registry. Thread-safe.
/// </summary>
internal sealed partial class KeptImages(string folder, ILogger logger)
{
    private const string Loss = "No image is pruned until a manager has answered.";

    private readonly Lock _lock = new();
    private readonly string _path = Path.Combine(folder, "kept");
    private IReadOnlySet<ulong>? _keys;
    private bool _isStored = true;

    /// <summary>Null while the list is lost.</summary>
    private IReadOnlySet<ulong>? Keys => _keys ??= DurableFile.Read(_path, Parse, logger, Loss) ?? (WasDamaged ? null : []);

    private bool WasDamaged => DamagedFiles.Exist(_path);

    /// <summary>While the list is lost, it may have contained any image.</summary>
    /// <exception cref="IOException">The stored list cannot be read.</exception>
    public bool Contains(string imageId)
    {
        lock (_lock)
        {
            return Keys?.Contains(Protocol.ImageSharing.KeyOfId(imageId)) ?? true;
        }
    }

    /// <summary>The new list holds even if it cannot be stored. The next call then tries again.</summary>
    public void Set(IReadOnlySet<ulong> keys)
    {
        lock (_lock)
        {
            var isUnchanged = _isStored && _keys?.SetEquals(keys) == true;
            _keys = keys;
            _isStored = isUnchanged || TryStore(keys);
        }
    }

    /// <summary>No list is stored without bytes, so such a file has been cut off.</summary>
    private static HashSet<ulong>? Parse(byte[] bytes) => bytes.Length == 0 ? null :
    [
        .. Encoding.ASCII.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => ulong.Parse(line, CultureInfo.InvariantCulture)),
    ];

    private bool TryStore(IReadOnlySet<ulong> keys)
    {
        try
        {
            // Beside a damaged list, a missing one would count as lost.
            if (keys.Count > 0 || WasDamaged)
            {
                var lines = Encoding.ASCII.GetBytes(string.Join('\n', keys) + '\n');
                DurableFile.Replace(_path, lines, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }
            else if (StoredPath.Exists(_path))
            {
                DurableFile.Delete(_path);
            }

            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            LogNotStored(_path, error.Message);
            return false;
        }
    }

    [LoggerMessage(4134, LogLevel.Warning, "The list of images that the swarm needs could not be written to {Path}: {Reason}")]
    private partial void LogNotStored(string path, string reason);
}
