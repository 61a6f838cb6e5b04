using System.Globalization;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;
using Platform = SwarmNet.Engine.Registry.Platform;
using Version = System.Version;

namespace SwarmNet.Features.Builds;

/// <summary>One build: evaluates the Dockerfile, has buildah make the layers, and adds the result to the node's images.</summary>
/// <param name="request">What to build.</param>
/// <param name="puller">The node's images, and the way to registries.</param>
/// <param name="cache">buildah's storage.</param>
/// <param name="folder">An empty folder for this build.</param>
/// <param name="output">Gets the progress.</param>
internal sealed class BuildJob(NodeBuildRequest request, ImagePuller puller, BuildCache cache, string folder, Func<string, Task> output)
    : IDisposable
{
    private const string NoCache = "--no-cache";
    private const int BuildahLimit = 1 << 20;

    private readonly Buildah _buildah = new(cache.Folder, folder);
    private readonly BuildInputs _inputs = new(folder);
    private bool _isContextPlain;
    private string? _key;

    private bool IgnoresCache => request.Flags.Contains(NoCache);

    /// <summary>Unpacks the context, gets the base images, and reports what this version of buildah cannot build.</summary>
    public async Task<BuildPlan> PlanAsync(Stream archive, Version version, CancellationToken cancellationToken)
    {
        (var dockerfile, _isContextPlain) =
            await OwnThread.RunAsync(() => BuildContext.Unpack(archive, folder, request, cancellationToken));
        var plan = await BuildPlan.MakeAsync(dockerfile, request, (name, platform) => HoldBaseAsync(name, platform, cancellationToken));
        var forms = plan.Unsupported.FindAll(form => form.AppliesTo(version));
        if (forms.FindAll(form => form.Effect is null) is { Count: > 0 } refused)
        {
            throw new ApiException(400, $"{string.Join("; ", refused.Distinct().Take(10))}: {UnsupportedForm.UseBuildx}");
        }

        foreach (var form in forms.Concat(plan.Stages.SelectMany(UncertainModes)))
        {
            await output(form.Warning + "\n");
        }

        return plan;
    }

    /// <summary>The ID of the image if the node has it already, because the plan changes nothing or was built before; else null.</summary>
    public async Task<string?> FindAsync(BuildPlan plan)
    {
        if (BuiltConfig.UnchangedBase(plan) is { } unchanged)
        {
            return unchanged.Id;
        }

        _key = _isContextPlain ? await OwnThread.RunAsync(() => KeyOf(plan)) : null;
        if (_key is null || IgnoresCache || cache.Results.Find(_key) is not { } known || puller.Store.Find(known.ImageId) is null
            || !StoredPath.IsFolder(cache.Folder))
        {
            return null;
        }

        Directory.SetLastWriteTimeUtc(cache.Folder, DateTime.UtcNow);
        await output(known.Progress);
        return known.ImageId;
    }

    /// <summary>After <see cref="FindAsync"/>: runs the steps in a network and a cgroup, and returns the ID of the image.</summary>
    public async Task<string> BuildAsync(BuildPlan plan, Sandbox network, string cgroup, CancellationToken cancellationToken)
    {
        if (IgnoresCache)
        {
            cache.Results.Clear();
        }

        var images = new BuildahImages(puller.Store, _buildah, cache, folder);
        var standIns = new Dictionary<string, string>();
        foreach (var image in plan.Stages.Select(stage => stage.Image).OfType<ImageRecord>().DistinctBy(image => image.Id))
        {
            standIns[image.Id] = await images.LendAsync(image, cancellationToken);
        }

        // buildah 1.28 releases only one lock of a step that has several, so its own "sharing=locked" is not used.
        var dockerfile = await OwnThread.RunAsync(() => new PlainDockerfile(plan, _inputs, standIns));
        string id;
        using (plan.Mounts.Any(mount => mount.IsExclusive) ? await cache.Locks.EnterAsync("mounts", cancellationToken) : null)
        {
            id = await RunStagesAsync(dockerfile, network, cgroup, cancellationToken);
        }

        var config = BuiltConfig.Of(plan, dockerfile, images.ConfigOf(id));
        var built = await images.TakeAsync(id, config, plan.Stages[^1].Image?.Id ?? "", cancellationToken);
        if (_key is not null)
        {
            cache.Results.Add(_key, new(built, new BuildProgress(dockerfile).AllCached));
        }

        return built;
    }

    public void Dispose() => puller.Store.Release(this);

    /// <summary>Covers all that the cache tells builds apart by. Blocks.</summary>
    private string KeyOf(BuildPlan plan) => ContextFiles.Hash(
    [
        BuiltConfig.KeyOf(plan), .. plan.Stages.Select(stage => $"{stage.From} {_inputs.KeyOf(stage)}"),
        .. request.Flags.Except([NoCache]), "secrets", .. request.Secrets,
        "hosts", .. request.Hosts.Select(host => $"{host.Name} {host.Address}"),
    ]);

    /// <summary>BuildKit also gives the mode of <c>--chmod</c> to the folders that it creates for the destination.</summary>
    private IEnumerable<UnsupportedForm> UncertainModes(BuildStage stage)
    {
        var image = new LayerView([.. (stage.Image?.MountedLayers ?? []).Select(puller.Store.Layers.PathOf)]);
        var known = stage.Steps.OfType<FolderStep>().Select(step => step.Path).Append(stage.Parent?.Config.WorkingDir).Append("/").ToList();
        foreach (var step in stage.Steps.OfType<CopyStep>())
        {
            var flag = step.Flags.FirstOrDefault(flag => flag.Split('=') is ["--chmod", not ("755" or "0755")]);
            var path = _inputs.MayCopyFolder(step) ? ContextFiles.Absolute("/", step.Destination) : Path.GetDirectoryName(step.Destination);
            if (flag is not null && path is not null && !known.Contains(path) && image.FindFolder(path) is null)
            {
                yield return new(step.Instruction.Line, flag, Effect: $"{path} gets the mode 755 if this step creates it as a folder");
            }
        }
    }

    /// <summary>buildah gets one stage at a time if the daemon has work to do between them.</summary>
    private async Task<string> RunStagesAsync(
        PlainDockerfile dockerfile, Sandbox network, string cgroup, CancellationToken cancellationToken)
    {
        var progress = new BuildProgress(dockerfile) { Stages = dockerfile.Stages };
        if (dockerfile.AfterStages.Count == 0)
        {
            return await RunAsync(progress, network, cgroup, cancellationToken);
        }

        var built = new List<string>();
        while (built.Count < dockerfile.Stages.Count)
        {
            progress.Stages = dockerfile.Next(built);
            var id = await RunAsync(progress, network, cgroup, cancellationToken);
            foreach (var (_, action) in dockerfile.AfterStages.Where(after => after.Stage == built.Count))
            {
                await Task.Run(() => action(cache.FilesOf(id)), cancellationToken);
            }

            built.Add(id);
        }

        return built[^1];
    }

    /// <summary>Builds the stages of <paramref name="progress"/>, and returns buildah's ID of the last.</summary>
    private async Task<string> RunAsync(BuildProgress progress, Sandbox network, string cgroup, CancellationToken cancellationToken)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "Dockerfile"), PlainDockerfile.TextOf(progress.Stages), cancellationToken);
        await File.WriteAllTextAsync(Path.Combine(folder, "ignore"), "", cancellationToken);

        // Proxy variables reach the steps without an ARG, and are no part of a cache key.
        StepRuntime.WriteVariables(folder, request.Arguments.Where(argument => BuildRequest.IsProxy(argument.Key)));
        var error = await _buildah.TryRunAsync(
            [
                "build", "--format=docker", "--layers", "--force-rm", "--pull=never", "--identity-label=false", "--http-proxy=false",
                "--file=Dockerfile", $"--ignorefile={folder}/ignore", "--iidfile=id", $"--cgroup-parent={cgroup}",
                $"--runtime={StepRuntime.WriteTo(folder, cache.Folder)}", "--cap-add=AUDIT_WRITE,MKNOD,NET_RAW,SYS_CHROOT",
                "--skip-unused-stages=false",
                .. request.Secrets.Select(ContextLayout.SecretEntry)
                    .Select(id => $"--secret=id={id},src={BuildContext.Attached(folder, id)}"),
                .. PlainDockerfile.LineEndFlags, .. _inputs.Flags, .. NetworkFlags(network), .. DefaultLimits(), .. request.Flags,
                "context",
            ],
            text => progress.Translate(text) is { Length: > 0 } shown ? output(shown) : Task.CompletedTask,
            cancellationToken);
        if (error is not null)
        {
            var (explanation, exitCode) = progress.Explain(error);
            var obstacle = SelinuxObstacle.Find(Programs.Find(StepRuntime.Program));
            throw new StepException(obstacle is null ? explanation : $"{explanation}. {obstacle}", exitCode);
        }

        return (await File.ReadAllTextAsync(Path.Combine(folder, "id"), cancellationToken)).Trim().Split(':')[^1];
    }

    /// <summary>The daemon's own limits. buildah 1.39 would ask for higher ones, which fails on a host that is a container.</summary>
    private IEnumerable<string> DefaultLimits()
    {
        foreach (var words in File.ReadLines("/proc/self/limits").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
        {
            var flag = words switch
            {
                ["Max", "open", "files", ..] => "--ulimit=nofile=",
                ["Max", "processes", ..] => "--ulimit=nproc=",
                _ => null,
            };
            if (flag is not null && !request.Flags.Any(given => given.StartsWith(flag, StringComparison.Ordinal))
                && int.TryParse(words[^2], CultureInfo.InvariantCulture, out var hard) && hard < BuildahLimit)
            {
                yield return $"{flag}{hard}:{hard}";
            }
        }
    }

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

    private async Task<ImageRecord> HoldBaseAsync(string name, Platform? platform, CancellationToken cancellationToken)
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

        await puller.Store.HoldAsync(image.Id, this, cancellationToken);
        await output($"Using {name} ({image.Id["sha256:".Length..][..12]})\n");
        return image;
    }
}
