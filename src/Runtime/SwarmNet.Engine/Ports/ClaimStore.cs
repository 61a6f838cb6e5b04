using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Ports;

/// <summary>
/// Keeps the claims across restarts of the daemon. They describe the kernel's state, so they count only for the boot and the network
/// namespace in which they were written, and need no sync.
/// </summary>
internal sealed class ClaimStore(string path)
{
    private readonly string _kernel = KernelIdentity();

    /// <summary>Null when the claims that are in force are unknown: an earlier release wrote none, or the file cannot be used.</summary>
    public IReadOnlyList<PortClaim>? Load()
    {
        try
        {
            var file = JsonSerializer.Deserialize(File.ReadAllBytes(path), ClaimJson.Default.ClaimFile);
            return file?.Kernel == _kernel ? file.Claims : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            return null;
        }
    }

    /// <summary>A save that fails removes the old claims, which the next start must not take for the current ones.</summary>
    public void Save(IReadOnlyList<PortClaim> claims)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        try
        {
            File.WriteAllBytes(path + ".tmp", JsonSerializer.SerializeToUtf8Bytes(new(_kernel, claims), ClaimJson.Default.ClaimFile));
            File.Move(path + ".tmp", path, overwrite: true);
        }
        catch (IOException)
        {
            File.Delete(path);
            throw;
        }
    }

    private static string KernelIdentity()
    {
        using var home = NetworkNamespace.OpenCurrent();
        return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()} {home.Id}";
    }
}

internal sealed record ClaimFile(string Kernel, IReadOnlyList<PortClaim> Claims);

[JsonSourceGenerationOptions(
    Converters = [typeof(AddressConverter), typeof(PrefixConverter)], RespectNullableAnnotations = true, UseStringEnumConverter = true)]
[JsonSerializable(typeof(ClaimFile))]
internal sealed partial class ClaimJson : JsonSerializerContext
{
    internal sealed class AddressConverter : JsonConverter<IPAddress>
    {
        public override IPAddress Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            System.Net.IPAddress.Parse(reader.GetString() ?? "");

        public override void Write(Utf8JsonWriter writer, IPAddress value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }

    internal sealed class PrefixConverter : JsonConverter<IPNetwork>
    {
        public override IPNetwork Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            System.Net.IPNetwork.Parse(reader.GetString() ?? "");

        public override void Write(Utf8JsonWriter writer, IPNetwork value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
