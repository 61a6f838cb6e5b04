using System.Globalization;
using System.Text.Json;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Builds;

namespace SwarmNet.Cli.Commands;

/// <summary>What a service's image was built from: the value of the label <c>swarmnet.stack.source</c>.</summary>
/// <param name="ImageId">The image.</param>
/// <param name="Key">Its <see cref="SourceKey"/>.</param>
/// <param name="Bases">Its base images, in the order of <see cref="BuildOrder.BaseImages"/>.</param>
internal sealed record SourceRecord(string ImageId, string Key, IReadOnlyList<BaseVersion> Bases)
{
    public static SourceRecord? Parse(string text) =>
        text.Split(' ') is [var id, var key, .. var bases] ? new(id, key, [.. bases.Select(BaseVersion.Parse)]) : null;

    public override string ToString() => string.Join(' ', [ImageId, Key, .. Bases.Select(one => $"{one.Digest}@{one.Created}")]);
}

/// <summary>A base image as one builder has it.</summary>
/// <param name="Digest">Of its layers and settings, since engines disagree on IDs. Empty if the builder does not show the image.</param>
/// <param name="Created">In Unix seconds.</param>
internal sealed record BaseVersion(string Digest, long Created = 0)
{
    private static readonly string[] s_settings =
    [
        "User", "Env", "Entrypoint", "Cmd", "WorkingDir", "Labels", "Volumes", "ExposedPorts", "StopSignal", "OnBuild", "Shell",
        "Healthcheck",
    ];

    public bool IsKnown => Digest.Length > 0;

    public bool IsFromRegistry { get; init; }

    public bool MayHaveTriggers { get; init; } = true;

    public static BaseVersion Parse(string text) =>
        text.Split('@') is [var digest, var time] && long.TryParse(time, CultureInfo.InvariantCulture, out var created)
            ? new(digest, created)
            : new(text);

    public static BaseVersion Of(ImageDetails? image)
    {
        if (image is null)
        {
            return new("");
        }

        // The digest covers the settings as the engine has written them.
        var parts = s_settings.Select(name => Normal(image.Answer.At("Config", name)))
            .Append(string.Join('\n', image.RootFS.Layers ?? []));
        return new(ContextFiles.Hash(parts), PrettyTime.Parse(image.Created).ToUnixTimeSeconds())
        {
            IsFromRegistry = image.RepoDigests.Count > 0,
            MayHaveTriggers = image.Config.OnBuild?.Count > 0,
        };
    }

    /// <summary>Whether an image that was built on <paramref name="recorded"/> is out of date.</summary>
    public bool Replaces(BaseVersion recorded)
    {
        if (!IsKnown || Digest == recorded.Digest)
        {
            return false;
        }

        // A builder that pulled the tag earlier must not undo an update.
        return !IsFromRegistry || (recorded.IsKnown && Created >= recorded.Created);
    }

    /// <summary>Engines differ in the order of keys, and in whether they write empty values.</summary>
    private static string Normal(Json value) => value.ValueKind switch
    {
        JsonValueKind.Array => string.Join('\n', value.Items().Select(Normal)),
        JsonValueKind.Object => string.Join('\n', value.Properties().Where(one => one.Value.Raw() is not ("" or "0"))
            .Select(one => $"{one.Name}={Normal(one.Value)}").Order(StringComparer.Ordinal)),
        JsonValueKind.String => value.Text(),
        _ => value.Raw(),
    };
}
