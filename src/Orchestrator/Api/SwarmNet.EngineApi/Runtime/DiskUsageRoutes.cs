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
internal sealed class DiskUsageRoutes(IImageStore? images, IContainerEngine? containers, VolumeStore? volumes, TimeProvider time)
{
    private static readonly EnumerationOptions s_everything = new() { AttributesToSkip = 0, RecurseSubdirectories = true, IgnoreInaccessible = true };

    public IEnumerable<ApiRoute> All => [new("GET", "/system/df", ShowAsync)];

    private Task ShowAsync(ApiRequest request)
    {
        var types = request.Http.Request.Query["type"].OfType<string>().ToList();
        foreach (var type in types.Where(type => type is not ("container" or "image" or "volume" or "build-cache")))
        {
            throw new ApiException(400, $"unknown object type: {type}");
        }

        var users = containers?.List() ?? [];
        return request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            if (IsAsked("image"))
            {
                WriteImages(json, images?.List() ?? [], users);
            }

            if (IsAsked("container"))
            {
                var now = time.GetUtcNow();
                json.List("Containers", users, (json, container) => ContainerJson.WriteSummary(json, container, now, SizeOf(container.ChangesFolder)));
            }

            if (IsAsked("volume"))
            {
                json.List("Volumes", volumes?.List() ?? [], (json, volume) => VolumeRoutes.Write(
                    json, volume, (SizeOf(volume.Path), users.Count(user => user.MountPoints.Any(mount => mount.Volume == volume.Name)))));
            }

            json.StringList("BuildCache", []);
            json.WriteEndObject();
        });

        bool IsAsked(string type) => types.Count == 0 || types.Contains(type);
    }

    private static void WriteImages(Utf8JsonWriter json, IReadOnlyList<ImageRecord> all, IReadOnlyList<ContainerRecord> users)
    {
        var layers = all.SelectMany(Layers).GroupBy(layer => layer.DiffId, StringComparer.Ordinal).ToDictionary(
            group => group.Key, group => (group.First().Bytes, IsShared: group.Count() > 1), StringComparer.Ordinal);
        json.WriteNumber("LayersSize", layers.Values.Sum(layer => layer.Bytes));
        json.List("Images", all, (json, image) => ImageJson.WriteSummary(
            json, image, users.Count(user => user.ImageId == image.Id), Layers(image).Where(layer => layers[layer.DiffId].IsShared).Sum(layer => layer.Bytes)));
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
    public static long SizeOf(string folder)
    {
        if (folder.Length == 0)
        {
            return 0;
        }

        var seen = new HashSet<ulong>();
        try
        {
            return new FileSystemEnumerable<long>(folder, (ref entry) => FileNodes.TryGetStatus(entry.ToFullPath()) is { } status && S_ISREG(status.stx_mode)
                && (status.stx_nlink == 1 || seen.Add(status.stx_ino)) ? (long)(ulong)status.stx_size : 0, s_everything)
            {
                ShouldRecursePredicate = (ref entry) => (entry.Attributes & FileAttributes.ReparsePoint) == 0,
            }.Sum();
        }
        catch (IOException)
        {
            return -1;
        }
    }
}
