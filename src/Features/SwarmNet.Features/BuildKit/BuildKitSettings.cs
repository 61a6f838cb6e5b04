using SwarmNet.Engine.Containers;

namespace SwarmNet.Features.BuildKit;

/// <summary>The daemon's settings <c>buildkit</c>, <c>buildkit-address</c> and <c>buildkit-image</c>, and what follows from them.</summary>
internal sealed class BuildKitSettings(IReadOnlyDictionary<string, string> settings)
{
    /// <summary>The container in which buildx runs its default builder when a daemon does not serve one.</summary>
    public const string BuildxContainer = "buildx_buildkit_default";

    private string Mode => Text("buildkit") ?? "auto";

    /// <summary>Null if the daemon starts BuildKit itself.</summary>
    public Uri? Address => Text("buildkit-address") is { } text ? new Uri(text) : null;

    public string Image => Text("buildkit-image") ?? "moby/buildkit:buildx-stable-1";

    /// <summary>Scripts on a host with buildx's own builder may use options that buildx refuses with the daemon's. So it stays.</summary>
    public bool IsLeftToBuildx(IEnumerable<ContainerRecord> containers) =>
        Mode == "auto" && Address is null && containers.Any(container => container.Name == BuildxContainer);

    public bool IsServed(IEnumerable<ContainerRecord> containers) => Mode != "off" && !IsLeftToBuildx(containers);

    private string? Text(string name) => settings.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;
}
