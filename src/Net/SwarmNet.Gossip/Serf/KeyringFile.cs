using System.Text;
using System.Text.Json;
using SwarmNet.Linux;

namespace SwarmNet.Gossip.Serf;

/// <summary>Serf's keyring file: a JSON array of keys in base 64, the primary first.</summary>
internal static class KeyringFile
{
    /// <summary>Null when there is no such file.</summary>
    /// <exception cref="ArgumentException">It cannot be read, or has no keys.</exception>
    public static Keyring? Read(string path)
    {
        try
        {
            using var json = JsonDocument.Parse(File.ReadAllBytes(path));
            return new Keyring(json.RootElement.EnumerateArray().Select(key => key.GetBytesFromBase64())) is { Count: > 0 } ring
                ? ring
                : throw new FormatException("It has no keys.");
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException or ArgumentException
            or IOException or UnauthorizedAccessException)
        {
            throw new ArgumentException($"The keyring file {path} must be a JSON array of keys in base 64: {error.Message}", error);
        }
    }

    /// <summary>Replaces the file in one step. Only its owner may read it.</summary>
    public static void Write(string path, Keyring ring)
    {
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var aside = $"{path}.{Path.GetRandomFileName()}";
        try
        {
            using (FileStream file = new(aside, options))
            {
                file.Write(Encoding.UTF8.GetBytes($"[{string.Join(", ", ring.ToBase64().Select(key => $"\"{key}\""))}]\n"));
                DiskSync.Flush(file);
            }

            File.Move(aside, path, overwrite: true);
        }
        finally
        {
            File.Delete(aside);
        }
    }
}
