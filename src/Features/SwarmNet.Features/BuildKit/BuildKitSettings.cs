namespace SwarmNet.Features.BuildKit;

/// <summary>The daemon's settings <c>buildkit</c>, <c>buildkit-address</c> and <c>buildkit-image</c>, and what follows from them.</summary>
internal sealed class BuildKitSettings(IReadOnlyDictionary<string, string> settings)
{
    public bool IsServed => Text("buildkit") != "off";

    /// <summary>Null if the daemon starts BuildKit itself.</summary>
    public Uri? Address => Text("buildkit-address") is { } text ? new Uri(text) : null;

    public string Image => Text("buildkit-image") ?? "moby/buildkit:buildx-stable-1";

    private string? Text(string name) => settings.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;
}
