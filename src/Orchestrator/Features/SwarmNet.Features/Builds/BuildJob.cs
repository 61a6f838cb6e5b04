using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>One build: copies base images to buildah, runs it, and loads the result into the node's images.</summary>
/// <param name="request">What to build.</param>
/// <param name="puller">The node's images, and the way to registries.</param>
/// <param name="buildah">The builder.</param>
/// <param name="folder">An empty folder for this build.</param>
/// <param name="output">Gets the progress.</param>
internal sealed class BuildJob(BuildRequest request, ImagePuller puller, Buildah buildah, string folder, Func<string, Task> output)
{
    private readonly Dictionary<(string Name, Platform? Platform), string> _bases = [];
    private readonly Dictionary<string, BaseImage> _images = [];
    private DockerfileRewriter? _steps;

    private string ArchivePath => Path.Combine(folder, "image.tar");

    /// <summary>Unpacks the context and gets the base images.</summary>
    public async Task PrepareAsync(Stream archive, CancellationToken cancellationToken)
    {
        var context = await ImageStore.OnThread(
            () => BuildContext.Unpack(archive, Path.Combine(folder, "context"), request.Dockerfile, cancellationToken));
        var dockerfile = await BaseImages.PinAsync(context.Dockerfile, request, async (name, platform) =>
            _bases[(name, platform)] = _bases.GetValueOrDefault((name, platform)) ?? await AddBaseAsync(name, platform, cancellationToken));
        _steps = new DockerfileRewriter(dockerfile, request, _images, unique: folder);
        await File.WriteAllBytesAsync(Path.Combine(folder, "Dockerfile"), _steps.Dockerfile, cancellationToken);
        await File.WriteAllBytesAsync(Path.Combine(folder, "ignore"), context.IgnoreFile, cancellationToken);
    }

    /// <summary>Runs the steps in a network and a cgroup, and returns the ID of the image.</summary>
    public async Task<string> BuildAsync(Sandbox network, string cgroup, CancellationToken cancellationToken)
    {
        var steps = _steps ?? throw new InvalidOperationException("The build is not prepared.");
        var error = await buildah.TryRunAsync(
            [
                "build", "--format=docker", "--layers", "--force-rm", "--pull=never", "--identity-label=false", "--http-proxy=false",
                "--file=Dockerfile", $"--ignorefile={folder}/ignore", "--iidfile=id", $"--cgroup-parent={cgroup}",
                $"--runtime={OciRuntime.FindOnPath("crun") ?? "runc"}", "--cap-add=AUDIT_WRITE,MKNOD,NET_RAW,SYS_CHROOT",
                .. request.Target.Length > 0 ? [$"--target={steps.Target}"] : (string[])[],
                .. request.Platform is { } platform ? [$"--platform={platform}"] : (string[])[],
                .. steps.CanUseCache ? [] : (string[])["--no-cache"],
                .. steps.Arguments.Select(argument => $"--build-arg={argument.Key}={argument.Value}"),
                .. NetworkFlags(network), .. request.Flags, "context",
            ],
            output,
            cancellationToken);
        if (error is not null)
        {
            throw new ApiException(500, steps.Explain(error));
        }

        var id = (await File.ReadAllTextAsync(Path.Combine(folder, "id"), cancellationToken)).Trim();
        if (puller.Store.Find(id) is { } known)
        {
            return known.Id;
        }

        await buildah.RunAsync(["push", "--quiet", Hex(id), "docker-archive:image.tar"], null, cancellationToken);
        await using var archive = File.OpenRead(ArchivePath);
        return await puller.Store.AddBuiltAsync(archive, steps.ParentId, cancellationToken);
    }

    private static string Hex(string id) => id[(id.IndexOf(':', StringComparison.Ordinal) + 1)..];

    private IEnumerable<string> NetworkFlags(Sandbox network) =>
    [
        $"--network={(network.NamespacePath.Length > 0 ? network.NamespacePath : "host")}",
        .. network.ResolvConf.Split('\n').SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["nameserver", var address] => [$"--dns={address}"],
            ["search", .. var domains] => domains.Select(domain => $"--dns-search={domain}"),
            ["options", .. var options] => options.Select(option => $"--dns-option={option}"),
            _ => [],
        }),
        .. request.Hosts.Select(host => $"--add-host={host.Name}:" + (host.Address != "host-gateway" ? host.Address
            : network.HostAddress?.ToString() ?? throw new ApiException(400, $"network {request.Network} has no host-gateway"))),
    ];

    private async Task<string> AddBaseAsync(string name, Platform? platform, CancellationToken cancellationToken)
    {
        var image = puller.Store.Find(name);
        if (image is null || request.AlwaysPull || platform?.Takes(Platform.Of(image.Config)) == false)
        {
            var reference = ImageReference.TryParse(name, out var parsed, out var error) ? parsed
                : throw new ApiException(400, $"the Dockerfile names the image \"{name}\": {error}");
            await output($"Pulling {reference}\n");
            var credentials = request.Credentials.GetValueOrDefault(reference.Domain);
            image = await puller.PullAsync(reference, credentials, platform?.ToString(), null, cancellationToken);
        }

        var id = Hex(image.Id);
        _images[id] = new(image.Config.Config?.Shell ?? [], image.Config.Config?.OnBuild is { Count: > 0 }, buildah.HasTwin(image))
        {
            Id = image.Id,
        };
        await output($"Using {name} ({id[..12]})\n");
        if (await buildah.TryRunAsync(["inspect", "--type=image", id], null, cancellationToken) is not null)
        {
            await using (var archive = File.Create(ArchivePath))
            {
                await new SavedImages(puller.Store.Layers, [image with { RepoTags = [] }]).WriteAsync(archive, cancellationToken);
            }

            await buildah.RunAsync(["pull", "--quiet", "docker-archive:image.tar"], null, cancellationToken);
            File.Delete(ArchivePath);
        }

        return id;
    }
}
