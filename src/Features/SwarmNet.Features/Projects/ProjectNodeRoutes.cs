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

namespace SwarmNet.Features.Projects;

/// <summary>Not Docker's: the routes of <c>swarm up</c> that each node answers by itself.</summary>
internal sealed class ProjectNodeRoutes(EngineApiOptions options, Func<ClusterAccess> cluster)
{
    // A share whose server is gone blocks whoever looks at it.
    private static readonly TimeSpan s_pathTimeout = TimeSpan.FromSeconds(10);

    public IEnumerable<ApiRoute> All =>
    [
        ProjectCalls.UploadFiles.Map(UploadAsync),
        ProjectCalls.DownloadFiles.MapRaw(DownloadAsync),
        ProjectCalls.ReadManifest.Map(ReadManifestAsync),
        RegistryUserAgent.PassOn(ProjectCalls.ImageVolumes.Map(ListImageVolumesAsync)),
        RegistryUserAgent.PassOn(ProjectCalls.ImagePorts.Map(ListImagePortsAsync)),
        ProjectCalls.NodeCompare.Map(CompareAsync),
        ProjectCalls.NodePaths.Map(DescribePathsAsync),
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

    private static FileSet FilesOf(ApiRequest request, FilesTarget target, string? pin = null) =>
        FileSet.Parse(DeploymentRoutes.OwnStack(request), pin ?? $"{target.Digest},{target.Size}")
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

    private async Task<FilesManifest> ReadManifestAsync(ApiRequest request, FilesTarget target) =>
        new() { Manifest = Manager().Files.ManifestOf(await FetchAsync(FilesOf(request, target), request.Aborted)).ToByteArray() };

    private async Task DownloadAsync(ApiRequest request, FilesTarget target)
    {
        await using var archive = Manager().Files.Open((await FetchAsync(FilesOf(request, target), request.Aborted)).Id);
        await archive.CopyToAsync(await request.StartStreamAsync(ProjectCalls.DownloadFiles.MediaType), request.Aborted);
    }

    private async Task UploadAsync(ApiRequest request, FilesTarget target, Stream body)
    {
        var (store, files) = (Manager().Files, FilesOf(request, target));
        var basis = target.Basis is { Length: > 0 } pin ? await FetchAsync(FilesOf(request, target, pin), request.Aborted) : null;
        try
        {
            await store.AddAsync(files, basis, ChunksOf(body), request.Aborted);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new ApiException(400, e.Message);
        }
    }

    private async Task<List<string>> ListImageVolumesAsync(ApiRequest request, RegistryImage image) =>
        [.. await Puller.ListVolumesAsync(
            RegistryRoutes.Name(image.Name), RegistryRoutes.Credentials(request), image.Platform, request.Aborted)];

    private async Task<List<string>> ListImagePortsAsync(ApiRequest request, RegistryImage image) =>
        [.. await Puller.ListPortsAsync(
            RegistryRoutes.Name(image.Name), RegistryRoutes.Credentials(request), image.Platform, request.Aborted)];

    private async Task<VolumeComparison> CompareAsync(ApiRequest request, string name, NodeCompareRequest body)
    {
        var bytes = body.Manifest;
        var volume = options.Volumes?.Find(name) ?? throw new ApiException(404, $"get {name}: no such volume");
        try
        {
            using var folder = new PlaceFolder(volume.Path, body.IsPlain);
            return await Task.Run(
                () => bytes.Length > 0 ? PlaceReport.Compare(folder, FileManifests.Parse(bytes)) : PlaceReport.Describe(folder));
        }
        catch (InvalidDataException e)
        {
            throw new ApiException(409, $"volume {volume.Name}: {e.Message}");
        }
    }

    private async Task<List<HostPathKind>> DescribePathsAsync(ApiRequest request, None _, PathsQuestion body)
    {
        var paths = body.Paths;
        if (paths.Count > RequestLimits.MaxObjects
            || !paths.TrueForAll(path => path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal)))
        {
            throw new ApiException(400, $"Paths must be at most {RequestLimits.MaxObjects} absolute paths");
        }

        try
        {
            return await OwnThread.RunAsync(() => paths.ConvertAll(LocalFiles.Current.KindOf))
                .WaitAsync(s_pathTimeout, options.Time, request.Aborted);
        }
        catch (TimeoutException)
        {
            throw new ApiException(504, $"a path gave no answer within {s_pathTimeout.TotalSeconds} s");
        }
    }
}
