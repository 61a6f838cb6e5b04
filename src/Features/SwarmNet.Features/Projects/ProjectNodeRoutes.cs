using System.Runtime.CompilerServices;
using Google.Protobuf;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Portable;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Projects;

/// <summary>Not Docker's: the routes of <c>swarm up</c> that each node answers by itself.</summary>
internal sealed class ProjectNodeRoutes(EngineApiOptions options, Func<ClusterAccess> cluster)
{
    // A share whose server is gone blocks whoever looks at it.
    private static readonly TimeSpan s_pathTimeout = TimeSpan.FromSeconds(10);

    public IEnumerable<ApiRoute> All =>
    [
        new("PUT", "/swarmnet/stacks/{name}/files/{digest}", UploadAsync, Deploy),
        new("GET", "/swarmnet/stacks/{name}/files/{digest}", DownloadAsync),
        new("GET", "/swarmnet/stacks/{name}/files/{digest}/manifest", ReadManifestAsync, Deploy | Quiet),
        new("GET", "/swarmnet/distribution/{name*}/volumes", RegistryUserAgent.PassOn(ListImageVolumesAsync), Deploy | Quiet),
        new("GET", "/swarmnet/distribution/{name*}/ports", RegistryUserAgent.PassOn(ListImagePortsAsync), Deploy | Quiet),
        new("POST", "/swarmnet/node/volumes/{name}/compare", CompareAsync, Admin | Quiet),
        new("POST", "/swarmnet/node/paths", DescribePathsAsync, Admin | Quiet),
    ];

    private Engine.Registry.ImagePuller Puller => options.Puller ?? throw new ApiException(501, "this engine does not talk to registries");

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new ProjectNodeRoutes(api.Options, api.Cluster).All;

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ChunksOf(
        Stream body, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var buffer = new byte[64 << 10];
        while (await body.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            yield return buffer.AsMemory(0, count);
        }
    }

    private static FileSet FilesOf(ApiRequest request, string? pin = null) =>
        FileSet.Parse(DeploymentRoutes.OwnStack(request), pin ?? $"{request["digest"]},{request.Query("size")}")
        ?? throw new ApiException(400, "files are named by the sha256 digest of their list, and need the parameter size");

    private ProjectNode Manager()
    {
        // Throws the reason if this node is no manager.
        _ = cluster();
        return options.Node.Parts.OfType<ProjectNode>().FirstOrDefault()
            ?? throw new ApiException(501, "a manager whose containers run in a Docker Engine keeps no files of projects: use another one");
    }

    /// <summary>The files may have been deployed through another manager.</summary>
    private async Task<FileSet> FetchAsync(FileSet files, CancellationToken cancellationToken)
    {
        try
        {
            await Manager().FetchAsync(files, taskId: "", cancellationToken);
            return files;
        }
        catch (ImageException e)
        {
            throw new ApiException(404, $"the project's earlier files did not arrive: {e.Message}");
        }
    }

    private async Task ReadManifestAsync(ApiRequest request)
    {
        var manifest = Manager().Files.ManifestOf(await FetchAsync(FilesOf(request), request.Aborted));
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteBase64String("Manifest", manifest.ToByteArray());
            json.WriteEndObject();
        });
    }

    private async Task DownloadAsync(ApiRequest request)
    {
        await using var archive = Manager().Files.Open((await FetchAsync(FilesOf(request), request.Aborted)).Id);
        await archive.CopyToAsync(await request.StartStreamAsync("application/octet-stream"), request.Aborted);
    }

    private async Task UploadAsync(ApiRequest request)
    {
        var (store, files) = (Manager().Files, FilesOf(request));
        var basis = request.Query("basis") is { Length: > 0 } pin ? await FetchAsync(FilesOf(request, pin), request.Aborted) : null;
        try
        {
            await store.AddAsync(files, basis, ChunksOf(request.UnlimitedBody()), request.Aborted);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new ApiException(400, e.Message);
        }

        await request.WriteEmptyAsync(204);
    }

    private async Task ListImageVolumesAsync(ApiRequest request)
    {
        var paths = await Puller.ListVolumesAsync(
            RegistryRoutes.Name(request["name"]), RegistryRoutes.Credentials(request), request.Query("platform"), request.Aborted);
        await request.WriteListAsync(paths, static (json, path) => json.WriteStringValue(path));
    }

    private async Task ListImagePortsAsync(ApiRequest request)
    {
        var ports = await Puller.ListPortsAsync(
            RegistryRoutes.Name(request["name"]), RegistryRoutes.Credentials(request), request.Query("platform"), request.Aborted);
        await request.WriteListAsync(ports, static (json, port) => json.WriteStringValue(port));
    }

    /// <summary>With a manifest, the answer has what its merge would do. Without one, it has the files that the volume last got.</summary>
    private async Task CompareAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("CompareRequest");
        var bytes = body.Bytes("Manifest");
        var volume = options.Volumes?.Find(request["name"]) ?? throw new ApiException(404, $"get {request["name"]}: no such volume");
        try
        {
            using var folder = new PlaceFolder(volume.Path, body.Bool("IsPlain"));
            var report = await Task.Run(
                () => bytes.Length > 0 ? PlaceReport.Compare(folder, FileManifests.Parse(bytes)) : PlaceReport.Describe(folder));
            await request.WriteJsonAsync(200, json => report.WriteTo(json));
        }
        catch (InvalidDataException e)
        {
            throw new ApiException(409, $"volume {volume.Name}: {e.Message}");
        }
    }

    private async Task DescribePathsAsync(ApiRequest request)
    {
        var paths = (await request.ReadObjectAsync("PathsRequest")).Strings("Paths");
        if (paths.Count > RequestLimits.MaxObjects
            || !paths.TrueForAll(path => path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal)))
        {
            throw new ApiException(400, $"Paths must be at most {RequestLimits.MaxObjects} absolute paths");
        }

        try
        {
            var kinds = await OwnThread.RunAsync(() => paths.ConvertAll(LocalFiles.Current.KindOf))
                .WaitAsync(s_pathTimeout, options.Time, request.Aborted);
            await request.WriteListAsync(kinds, static (json, kind) => json.WriteStringValue(kind.ToString()));
        }
        catch (TimeoutException)
        {
            throw new ApiException(504, $"a path gave no answer within {s_pathTimeout.TotalSeconds} s");
        }
    }
}
