using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>
/// Sends a volume's Mount and Unmount calls in order, and keeps a file for each release that has failed. Many plugins only count these
/// calls, so one Unmount too many takes the volume from another container: only a call that was never sent is repeated.
/// </summary>
internal sealed partial class PluginReleases(
    string folder, PluginClient client, TimeProvider time, ILogger logger, CancellationToken stopping)
{
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(10);

    private readonly KeyedLock _calling = new();

    public IEnumerable<NodeProblem> Problems => Read().Select(one => one.Release is not { } release
        ? PluginVolumes.Problem(one.File, "the record of a volume that was not released is unreadable", "delete it", isWarning: true)
        : PluginVolumes.Problem(
            $"volume {release.Volume}", $"it could not be released, so other nodes may be unable to use it: {release.Error}",
            release.IsUnsent
                ? $"start or enable the plugin {release.Driver}, which then gets the call, or remove the volume with --force"
                : $"remove the volume, or release it with the plugin's own tools and delete {one.File}",
            isWarning: true));

    public void Resume() => Read().Where(one => one.Release is { IsUnsent: true }).ToList().ForEach(one => _ = RetryAsync(one.Release!));

    /// <summary>Returns the reply. <paramref name="sending"/> is called just before the request is sent.</summary>
    public async Task<JsonElement> MountAsync(string driver, string volume, string id, Action sending, CancellationToken cancellationToken)
    {
        using var turn = await _calling.EnterAsync(volume, cancellationToken);
        foreach (var (_, earlier) in Read().Where(one => one.Release is { IsUnsent: true } && one.Release.Volume == volume))
        {
            if (await SendAsync(earlier!, client.CallWhenUpAsync, cancellationToken) is { } absence)
            {
                throw absence;
            }
        }

        sending();
        var reply = await client.CallWhenUpAsync(driver, "Mount", Request(volume, id), cancellationToken);
        Delete(FileOf(volume, id));
        return reply;
    }

    public async Task UnmountAsync(PluginRelease release)
    {
        using var turn = await _calling.EnterAsync(release.Volume, stopping);
        if (await SendAsync(release, CallAsync, stopping) is not null)
        {
            _ = RetryAsync(release);
        }
    }

    /// <summary>Logs a failure, and reports it until the volume is removed or the same container mounts it again.</summary>
    public void Report(PluginRelease release)
    {
        LogFailed(release.Volume, release.Error);
        try
        {
            Directory.CreateDirectory(folder, Images.LayerStore.OwnerOnly);
            DurableFile.Replace(
                FileOf(release.Volume, release.Id), JsonSerializer.SerializeToUtf8Bytes(release, PluginVolumeJson.Default.PluginRelease),
                DurableFile.Secret);
        }
        catch (Exception e) when (e is IOException or LinuxException)
        {
            // A container's exit must be recorded on a full disk too, which the node's conditions report.
            LogFailed(release.Volume, e.Message);
        }
    }

    public void Forget(string volume) => Read().Where(one => one.Release?.Volume == volume).ToList().ForEach(one => Delete(one.File));

    private static JsonObject Request(string volume, string id) => new() { ["Name"] = volume, ["ID"] = id };

    private static void Delete(string file)
    {
        if (File.Exists(file))
        {
            DurableFile.Delete(file);
        }
    }

    private static PluginRelease? Parse(string file)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(file), PluginVolumeJson.Default.PluginRelease);
        }
        catch (Exception e) when (e is JsonException or IOException)
        {
            return null;
        }
    }

    private Task<JsonElement> CallAsync(string driver, string method, JsonObject request, CancellationToken cancellationToken) =>
        client.CallAsync(driver, method, request, cancellationToken);

    /// <summary>Returns the failure if the call could not be sent.</summary>
    private async Task<ContainerException?> SendAsync(
        PluginRelease release, Func<string, string, JsonObject, CancellationToken, Task<JsonElement>> call,
        CancellationToken cancellationToken)
    {
        try
        {
            await call(release.Driver, "Unmount", Request(release.Volume, release.Id), cancellationToken);
        }
        catch (ContainerException e) when (!(PluginClient.IsRefusal(e) && release.MayBeUnmounted))
        {
            var failed = release with { Error = e.Message, IsUnsent = !PluginClient.IsRefusal(e) && !PluginClient.IsUnanswered(e) };
            if (failed != release)
            {
                Report(failed);
            }

            return failed.IsUnsent ? e : null;
        }
        catch (ContainerException)
        {
            // The plugin has nothing to unmount.
        }

        Delete(FileOf(release.Volume, release.Id));
        return null;
    }

    private async Task RetryAsync(PluginRelease first)
    {
        while (true)
        {
            await Task.Delay(s_retryDelay, time, stopping);
            using var turn = await _calling.EnterAsync(first.Volume, stopping);
            if (Parse(FileOf(first.Volume, first.Id)) is not { IsUnsent: true } release
                || await SendAsync(release, CallAsync, stopping) is null)
            {
                return;
            }
        }
    }

    private List<(string File, PluginRelease? Release)> Read() => !StoredPath.IsFolder(folder) ? []
        : [.. Directory.GetFiles(folder, "*.json").Order(StringComparer.Ordinal).Select(file => (file, Parse(file)))
            .Where(one => StoredPath.IsFile(one.file))];

    private string FileOf(string volume, string id) =>
        Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{volume} {id}")), 0, 8) + ".json");

    [LoggerMessage(4243, LogLevel.Error, "Volume {Volume} could not be released: {Error}")]
    private partial void LogFailed(string volume, string error);
}

/// <summary>
/// The end of a container's use of a volume. <c>MayBeUnmounted</c> says that a refusal is no problem, because the host has restarted or
/// the Mount call got no answer. <c>IsUnsent</c> says that the plugin has not got the Unmount call yet.
/// </summary>
internal sealed record PluginRelease(
    string Driver, string Volume, string Id, bool MayBeUnmounted, bool IsUnsent = false, string Error = "");
