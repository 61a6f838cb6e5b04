using System.Globalization;

namespace SwarmNet.Grammar;

/// <summary>
/// Docker's <c>DeviceRequest</c>, as <c>--gpus</c> and Compose make it. Like Docker 29, it stands for devices of the Container Device
/// Interface (CDI).
/// </summary>
/// <param name="Driver"><c>nvidia</c>, <c>amd</c>, <c>cdi</c>, or empty to let the capabilities decide.</param>
/// <param name="Count">How many, if there are no IDs; negative for all.</param>
/// <param name="DeviceIds">Indexes, UUIDs or whole CDI names.</param>
/// <param name="Capabilities">Alternatives, each of which lists what a driver must have.</param>
public sealed record GpuRequest(
    string Driver, long Count, IReadOnlyList<string> DeviceIds, IReadOnlyList<IReadOnlyList<string>> Capabilities)
{
    private const int MaxCount = 64;
    private const string AnyKind = "any/gpu";
    private const string NvidiaKind = "nvidia.com/gpu";
    private const string AmdKind = "amd.com/gpu";

    private static readonly (string Kind, string[] Capabilities)[] s_kinds =
    [
        (AnyKind, ["gpu"]),
        (NvidiaKind, ["gpu", "nvidia", "compute", "compat32", "graphics", "utility", "video", "display"]),
        (AmdKind, ["gpu", "amd"]),
    ];

    /// <summary>Whether a CDI name leaves the vendor to the node, as <c>any/gpu=all</c> does.</summary>
    private static bool IsOfAnyVendor(string name) => name.StartsWith(AnyKind + "=", StringComparison.Ordinal);

    /// <summary>The names of the devices that would do for a CDI name, the preferred one first.</summary>
    public static string[] Candidates(string name) =>
        IsOfAnyVendor(name) ? [NvidiaKind + name[AnyKind.Length..], AmdKind + name[AnyKind.Length..]] : [name];

    /// <summary>The CDI names of the requested devices. They are of the kind <c>any/gpu</c> if the request names no vendor.</summary>
    /// <exception cref="FormatException">No driver serves the request, or it contradicts itself.</exception>
    public IReadOnlyList<string> ToCdiNames()
    {
        if (Count != 0 && DeviceIds.Count > 0)
        {
            throw new FormatException("cannot set both Count and DeviceIDs on device request: give only one of them");
        }

        if (Math.Max(Count, DeviceIds.Count) > MaxCount)
        {
            throw new FormatException($"a request may name at most {MaxCount} devices: ask for all of them instead");
        }

        if (Driver == "cdi")
        {
            return DeviceIds.Count > 0 ? DeviceIds : throw new FormatException("the driver cdi needs device IDs, such as nvidia.com/gpu=0");
        }

        var kind = Kind();
        var numbers = Enumerable.Range(0, (int)Math.Max(Count, 0)).Select(index => index.ToString(CultureInfo.InvariantCulture));
        IEnumerable<string> ids = Count < 0 ? ["all"] : [.. DeviceIds, .. numbers];
        return [.. ids.Select(id => id.Contains('=', StringComparison.Ordinal) ? id : $"{kind}={id}")];
    }

    private string Kind()
    {
        var kind = Driver switch
        {
            "nvidia" or "nvidia.cdi" => NvidiaKind,
            "amd" => AmdKind,
            "" => s_kinds.FirstOrDefault(one => Capabilities.Any(all => all.All(one.Capabilities.Contains))).Kind,
            _ => null,
        };
        var wanted = string.Join(' ', Capabilities.Select(all => $"[{string.Join(' ', all)}]"));
        return kind ?? throw new FormatException(
            $"could not select device driver \"{Driver}\" with capabilities: [{wanted}]: "
            + "ask for the capability gpu, or name a CDI device with the driver cdi");
    }
}
