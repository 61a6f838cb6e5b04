using System.IO.Enumeration;
using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.EngineApi.Runtime;

/// <summary><c>GET /system/df</c>: what takes room on this node.</summary>
internal sealed class DiskUsageRoutes(
    IImageStore? images, IContainerEngine? containers, VolumeStore? volumes, TimeProvider time,
    Func<ApiTopic, CancellationToken, Task<List<DiskUsageRoutes.Usage>>> usageOfFeatures)
{
    private static readonly EnumerationOptions s_everything = new() { AttributesToSkip = 0, RecurseSubdirectories = true, IgnoreInaccessible = true };

    public IEnumerable<ApiRoute> All => [new("GET", "/system/df", ShowAsync)];

    private async Task ShowAsync(ApiRequest request)
    {
        var types = request.Http.Request.Query["type"].OfType<string>().ToList();
        foreach (var type in types.Where(type => type is not ("container" or "image" or "volume" or "build-cache")))
        {
            throw new ApiException(400, $"unknown object type: {type}");
        }

        var users = containers?.List() ?? [];
        var isVerbose = request.Has(52) && request.QueryFlag("verbose");
        var buildCache = IsAsked("build-cache") ? await usageOfFeatures(new ApiTopic.BuildCache(), request.Aborted) : [];
        var addedBytes = new Dictionary<string, long>();
        foreach (var volume in IsAsked("volume") ? volumes?.List() ?? [] : [])
        {
            addedBytes[volume.Name] = (await usageOfFeatures(new ApiTopic.LocalVolume(volume.Name), request.Aborted)).Sum(one => one.Bytes);
        }

        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            if (IsAsked("image"))
            {
                var (items, total) = Images(images?.List() ?? [], users);
                if (!isVerbose)
                {
                    json.WriteNumber("LayersSize", total);
                }

                Write(json, "Images", "ImageUsage", items, total);
            }

            if (IsAsked("container"))
            {
                Write(json, "Containers", "ContainerUsage", [.. users.Select(Item)]);
            }

            if (IsAsked("volume"))
            {
                Write(json, "Volumes", "VolumeUsage", [.. (volumes?.List() ?? []).Select(volume =>
                {
                    var (size, count) = (SizeOf(volume.Path),
                        users.Count(user => user.MountPoints.Any(mount => mount.Volume == volume.Name)));
                    size += size < 0 ? 0 : addedBytes.GetValueOrDefault(volume.Name);
                    return new Usage(size, count > 0 || size < 0, json => VolumeRoutes.Write(json, volume, (size, count)));
                })]);
            }

            if (IsAsked("build-cache"))
            {
                Write(json, "BuildCache", "BuildCacheUsage", buildCache);
            }

            json.WriteEndObject();
        });

        bool IsAsked(string type) => types.Count == 0 || types.Contains(type);

        Usage Item(ContainerRecord container)
        {
            var (size, isActive) = (SizeOf(container.ChangesFolder), container.IsRunning || container.State == ContainerState.Restarting);
            var imageBytes = images?.Find(container.ImageId)?.SizeBytes ?? 0;
            return new(size, isActive, json => ContainerJson.WriteSummary(json, container, time.GetUtcNow(), size, imageBytes));
        }

        // API 1.52 adds a summary of each kind, and with "verbose" moves the list into it.
        void Write(Utf8JsonWriter json, string list, string summary, List<Usage> items, long? total = null)
        {
            if (!isVerbose)
            {
                json.List(list, items, (json, item) => item.Write(json));
            }

            if (request.Has(52))
            {
                json.WriteStartObject(summary);
                json.NumberIfAny("ActiveCount", items.Count(item => item.IsActive));
                json.ListIfAny("Items", isVerbose ? items : [], (json, item) => item.Write(json));
                json.NumberIfAny("Reclaimable", items.Where(item => !item.IsActive).Sum(item => Math.Max(item.Bytes, 0)));
                json.NumberIfAny("TotalCount", items.Count);
                json.NumberIfAny("TotalSize", total ?? items.Sum(item => Math.Max(item.Bytes, 0)));
                json.WriteEndObject();
            }
        }
    }

    private static (List<Usage> Items, long Total) Images(IReadOnlyList<ImageRecord> all, IReadOnlyList<ContainerRecord> users)
    {
        var sharedBytes = SharedBytes(all);
        var items = all.Select(image =>
        {
            var (count, shared) = (users.Count(user => user.ImageId == image.Id), sharedBytes(image));
            return new Usage(image.SizeBytes - shared, count > 0, json => ImageJson.WriteSummary(json, image, count, shared));
        });
        return ([.. items], all.SelectMany(Layers).DistinctBy(layer => layer.DiffId).Sum(layer => layer.Bytes));
    }

    /// <summary>For each image, the bytes of its layers that another image has too.</summary>
    public static Func<ImageRecord, long> SharedBytes(IReadOnlyList<ImageRecord> all)
    {
        var users = all.SelectMany(Layers).ToLookup(layer => layer.DiffId);
        return image => Layers(image).Where(layer => users[layer.DiffId].Count() > 1).Sum(layer => layer.Bytes);
    }

    /// <summary>An image may have a layer twice.</summary>
    private static IEnumerable<(string DiffId, long Bytes)> Layers(ImageRecord image) => image.Config.RootFs.DiffIds.Zip(image.LayerBytes).DistinctBy(layer => layer.First);

    /// <summary>Bytes of the files in a folder that containers may change meanwhile, each inode once; -1 when it cannot be read.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="countsBlocks">Whether to count what the files take on the disk, and not their lengths.</param>
    public static long SizeOf(string folder, bool countsBlocks = false)
    {
        if (folder.Length == 0)
        {
            return 0;
        }

        var seen = new HashSet<ulong>();
        try
        {
            return new FileSystemEnumerable<long>(folder, (ref entry) => FileNodes.TryGetStatus(entry.ToFullPath()) is { } status && S_ISREG(status.stx_mode)
                && (status.stx_nlink == 1 || seen.Add(status.stx_ino))
                    ? (long)(countsBlocks ? 512 * (ulong)status.stx_blocks : (ulong)status.stx_size) : 0,
                s_everything)
            {
                ShouldRecursePredicate = (ref entry) => (entry.Attributes & FileAttributes.ReparsePoint) == 0,
            }.Sum();
        }
        catch (IOException)
        {
            return -1;
        }
    }

    /// <summary>One object, with the bytes that its removal would free.</summary>
    public sealed record Usage(long Bytes, bool IsActive, Action<Utf8JsonWriter> Write);
}
