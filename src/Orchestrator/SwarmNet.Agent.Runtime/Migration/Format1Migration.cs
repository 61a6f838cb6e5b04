using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Agent.Migration;

/// <summary>
/// Converts the containers of state format 1 so that the engine adopts them; running ones are not interrupted. A container's <c>task.pb</c>
/// is deleted last, so a migration that was cut off continues at the next start.
/// </summary>
public static partial class Format1Migration
{
    private const string TaskFile = "task.pb";

    /// <summary>Call it before the engine is opened. It does nothing in a state folder of a later format.</summary>
    /// <param name="options">The engine's folders.</param>
    /// <param name="images">The images of the containers.</param>
    /// <param name="logger">Where conversions are logged.</param>
    /// <exception cref="IOException">A converted file cannot be written; the old one stays.</exception>
    public static void Run(ContainerEngineOptions options, ImageStore images, ILogger logger)
    {
        var containers = Path.Combine(options.StateFolder, "containers");
        var folders = StoredPath.IsFolder(containers) ? Directory.GetDirectories(containers) : [];
        DependencyFiles? dependencies = null;
        foreach (var folder in folders.Where(folder => StoredPath.IsFile(Path.Combine(folder, TaskFile))))
        {
            dependencies ??= new DependencyFiles(options.RunFolder);
            if (Read(folder, options, images, dependencies, logger) is { } file)
            {
                dependencies.Adopt(file.Id, file.Config.Owner);
                var json = JsonSerializer.SerializeToUtf8Bytes(file, ContainerFileJson.Default.ContainerFile);
                DurableFile.Replace(Path.Combine(folder, "container.json"), json, DurableFile.Public);
                LogConverted(logger, file.Id, file.Config.Owner);
            }

            if (Container.Open(folder, logger) is not null)
            {
                File.Delete(Path.Combine(folder, TaskFile));
            }
        }

        dependencies?.Close();
    }

    /// <summary>Null for a container that is converted already, and for a damaged one, which stays as it is.</summary>
    private static ContainerFile? Read(
        string folder, ContainerEngineOptions options, ImageStore images, DependencyFiles dependencies, ILogger logger)
    {
        try
        {
            var old = JsonSerializer.Deserialize(
                File.ReadAllBytes(Path.Combine(folder, "container.json")), Format1Json.Default.Format1Container);
            var task = SwarmTask.Parser.ParseFrom(File.ReadAllBytes(Path.Combine(folder, TaskFile)));
            if (old?.TaskId != task.Id || task.Spec?.Container is null)
            {
                return null;
            }

            var node = new NodeDescription
            {
                Hostname = options.Hostname ?? Environment.MachineName,
                Platform = new Platform { Architecture = Platforms.MachineArchitecture, Os = "linux" },
            };
            var config = TaskContainer.ConfigOf(task, node, dependencies);
            var bundle = Path.Combine(folder, "config.json");
            return Convert(
                old, task, config, images.Find(old.ImageId)?.Config.Config,
                StoredPath.IsFile(bundle) ? JsonNode.Parse(File.ReadAllBytes(bundle)) : null, options);
        }
        catch (Exception e)
            when (e is FileNotFoundException or JsonException or InvalidProtocolBufferException or TemplateException or FormatException)
        {
            LogUnreadable(logger, Path.GetFileName(folder), e.Message);
            return null;
        }
    }

    private static ContainerFile Convert(
        Format1Container old, SwarmTask task, ContainerConfig config, ImageConfig? image,
        JsonNode? bundle, ContainerEngineOptions options) => new()
        {
            Id = old.Id,
            Config = config with { LogDriver = LogDriverOf(config.LogDriver) },
            ImageId = old.ImageId,
            Created = old.Created,
            Command = old.Command,
            Environment = old.Environment,
            ExposedPorts = [.. image?.ExposedPorts?.Keys ?? []],
            Hostname = old.Hostname,
            WorkingFolder = old.WorkingFolder,
            User = old.User,
            Labels = config.Spec.Labels.Concat(image?.Labels ?? new Dictionary<string, string>())
                .DistinctBy(label => label.Key).ToDictionary(),
            Lower = old.Lower,
            MountPoints = [.. MountPointsOf(config.Spec, bundle, Path.Combine(options.StateFolder, "volumes"))],
            NetworkNamespace = old.NetworkNamespace,
            Endpoints = TaskContainer.EndpointsOf(task),
            Ports = TaskContainer.PortsOf(
                task.Endpoint?.Ports.Where(port => port is { PublishMode: PublishMode.Host, PublishedPort: > 0 })),
            Cgroup = (string?)bundle?["linux"]?["cgroupsPath"] ?? Cgroups.PathOf(options.CgroupParent, old.Id),
            StopSignal = ContainerMaker.StopSignal(config.Spec, image),
            BootId = old.BootId,
            StartedAt = old.StartedAt,
            FinishedAt = old.FinishedAt,
            ExitCode = old.ExitCode,
            Error = old.Error,
            IsFromFormat1 = true,
        };

    /// <summary>Format 1 ignored every option but two, where the engine refuses what it does not know.</summary>
    private static Driver LogDriverOf(Driver asked)
    {
        var driver = new Driver { Name = asked.Name.Length > 0 ? asked.Name : "json-file" };
        foreach (var (name, value) in asked.Options.Where(option => option.Key is "max-size" or "max-file")
            .OrderBy(option => option.Key != "max-size"))
        {
            driver.Options[name] = value;
            try
            {
                _ = LogDriverOptions.Parse(driver);
            }
            catch (FormatException)
            {
                driver.Options.Remove(name);
            }
        }

        return driver;
    }

    /// <summary>
    /// Volumes come from the bundle, which also has the anonymous ones. They keep a volume from being removed while it is used.
    /// </summary>
    private static IEnumerable<MountPoint> MountPointsOf(ContainerSpec spec, JsonNode? bundle, string volumes)
    {
        foreach (var mount in bundle?["mounts"]?.AsArray() ?? [])
        {
            var (target, source) = ((string?)mount?["destination"] ?? "", (string?)mount?["source"] ?? "");
            var asked = spec.Mounts.FirstOrDefault(m => m.Target == target);
            var isReadOnly = asked?.Readonly == true;
            if (asked?.Type == Mount.Types.MountType.Tmpfs)
            {
                yield return new MountPoint("tmpfs", target) { IsReadOnly = isReadOnly };
            }
            else if (asked?.Type == Mount.Types.MountType.Bind)
            {
                var propagation = (asked.BindOptions?.Propagation ?? default).ToString().ToLowerInvariant();
                yield return new MountPoint("bind", target, source) { IsReadOnly = isReadOnly, Propagation = propagation };
            }
            else if (source.Split('/') is [.., "volumes", var name, "_data"])
            {
                yield return new MountPoint("volume", target, Path.Combine(volumes, name, "_data"), name)
                {
                    IsReadOnly = isReadOnly,
                    Propagation = "rprivate",
                };
            }
        }
    }

    [LoggerMessage(4250, LogLevel.Information, "Container {ContainerId} of task {TaskId} was converted from state format 1")]
    private static partial void LogConverted(ILogger logger, string containerId, string taskId);

    [LoggerMessage(4251, LogLevel.Error, "Container {ContainerId} of state format 1 cannot be read: {Error}")]
    private static partial void LogUnreadable(ILogger logger, string containerId, string error);
}
