using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Ca;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Specs;
using SwarmNet.Daemon;
using SwarmNet.Daemon.Sockets;
using SwarmNet.EngineApi;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using VolumesListResponse = Docker.DotNet.Models.VolumesListResponse;

namespace SwarmNet.Cli.Migration;

/// <summary>The two daemons of this host. Contexts and <c>DOCKER_HOST</c> do not apply, because the files are this host's.</summary>
internal sealed class MigratingHost : IDisposable
{
    public const string TaskLabel = "com.docker.swarm.task.id";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly Invocation _invocation;
    private readonly string _configFile;
    private UnlockKey? _unlockKey;

    public MigratingHost(Invocation invocation, string configFile)
    {
        var options = Load(configFile);
        (_invocation, _configFile, Root) = (invocation, configFile, options.DataRoot);
        Own = new EngineClient(new EngineHost("unix", options.Socket, 0), EngineClient.NewestApiVersion) { AdvisesSwarm = true };
    }

    public EngineClient Own { get; }

    /// <summary>Once Docker has stopped, this socket leads to <see cref="Own"/>.</summary>
    public EngineClient Docker { get; } = new(new EngineHost("unix", DockerSocket.DefaultPath, 0));

    /// <summary>The data root of <see cref="Own"/>.</summary>
    public string Root { get; }

    public string Folder => Path.Combine(Root, "migration");

    public StagedVolumes Staged => new(Root);

    public static List<SourceVolume> Volumes(EngineClient engine) =>
    [
        .. (engine.Get<VolumesListResponse>("/volumes").Volumes ?? []).Where(one => one.ClusterVolume is null)
            .Select(one => new SourceVolume(one.Name, one.Driver, one.Labels.Entries.ToDictionary(), one.Options.Entries.ToDictionary()))
            .OrderBy(volume => volume.Name, StringComparer.Ordinal),
    ];

    /// <summary>An engine's containers in full, except those that are removed meanwhile.</summary>
    public static List<ContainerDetails> Containers(EngineClient engine) =>
    [
        .. engine.GetAll<ContainerSummary>("/containers/json?all=1").Select(one => FindContainer(engine, one.Id))
            .OfType<ContainerDetails>(),
    ];

    public static ContainerDetails? FindContainer(EngineClient engine, string name) =>
        Find(engine, $"/containers/{name}/json").ReadOrNull<ContainerDetails>();

    /// <summary>Absent if the engine has no such object.</summary>
    public static Json Find(EngineClient engine, string path)
    {
        try
        {
            return engine.Get(path);
        }
        catch (EngineException e) when (e.Status == 404)
        {
            return Json.Absent;
        }
    }

    /// <summary>Sets the role or the availability of a node, unless it has that value.</summary>
    public static void SetNode(EngineClient engine, string id, string field, string value)
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = engine.Get<EngineNode>($"/nodes/{id}");
            var spec = node.Answer.RawSpec();
            if ((string?)spec[field] == value)
            {
                return;
            }

            spec[field] = value;
            try
            {
                engine.Post($"/nodes/{id}/update?version={node.VersionIndex}", spec);
            }
            catch (EngineException e) when (attempt < 10 && e.Message.Contains("out of sequence", StringComparison.Ordinal))
            {
                // The node's status has changed meanwhile.
            }
        }
    }

    /// <summary>Waits for a condition. A daemon that is starting or has no leader counts as "not yet".</summary>
    public static void Until(string what, Func<bool> condition)
    {
        if (!TryUntil(condition, out var error))
        {
            throw new CliException($"Waited {s_timeout.TotalMinutes} minutes until {what}. {error}".TrimEnd());
        }
    }

    public static bool TryUntil(Func<bool> condition, out string error)
    {
        var start = TimeProvider.System.GetTimestamp();
        for (error = ""; TimeProvider.System.GetElapsedTime(start) < s_timeout; Thread.Sleep(s_pause))
        {
            try
            {
                if (condition())
                {
                    return true;
                }
            }
            catch (Exception e) when (e is EngineException or EngineUnreachableException or MigrationException or CopyException)
            {
                error = e.Message;
            }
        }

        return false;
    }

    public void Say(string line)
    {
        _invocation.Out.WriteLine(Protocol.Printable.Of(line));
        _invocation.Out.Flush();
    }

    /// <summary>Asks for the key once. It is never stored.</summary>
    public UnlockKey UnlockKey() => _unlockKey ??= Ca.UnlockKey.TryParse(SwarmCommands.ReadUnlockKey(_invocation), out var key) ? key
        : throw new CliException("Docker's state is locked: give its unlock key (SWMKEY-1-...) on standard input");

    /// <summary>The store of this host's Docker manager.</summary>
    public DockerMigration ReadStore(MigrationJournal journal) => DockerMigration.Of(
        DockerState.Read(new DockerNode(journal.DockerRoot).SwarmFolder, UnlockKey), TimeProvider.System.GetUtcNow(), journal.Managers);

    /// <summary>Has the daemon do its part. On a manager, <see cref="ReadStore"/> must have asked for the key.</summary>
    public MigrationAnswer Request(MigrationAction action, MigrationJournal journal) => Own.Call(
        MigrationCalls.Migrate,
        None.Value,
        new MigrationRequest(action, journal.DockerRoot, journal.Managers, journal.Images,
            [.. (journal.Containers ?? []).SelectMany(container => container.PublishedPorts()).Distinct()]),
        new(Headers: _unlockKey is null ? [] : [new(SwarmBackupCalls.UnlockKeyHeader, _unlockKey.ToString())]));

    /// <summary>Throws unless Docker and all its containers have stopped.</summary>
    public static void RequireDockerStopped(MigrationJournal journal)
    {
        var alive = DockerService.ProcessFolder is not null ? "dockerd" : new DockerNode(journal.DockerRoot).RunningContainer();
        if (alive is not null)
        {
            throw new CliException($"{alive} is still running, and may write to a volume. Stop it.");
        }
    }

    public JsonObject MergeSettings(Findings findings) =>
        DockerSettings.Merge(DockerService.ReadSettings(_configFile), DockerService.Settings(), Refusal, findings);

    /// <summary>The settings that the daemon has once Docker's are copied.</summary>
    public DaemonOptions MergedOptions() => Load(MergeSettings(new Findings()));

    public void SaveSettings(JsonObject settings)
    {
        if (!JsonNode.DeepEquals(settings, DockerService.ReadSettings(_configFile)))
        {
            // The address of a proxy may hold a password.
            var isSecret = settings.Any(setting => setting.Key.EndsWith("-proxy", StringComparison.Ordinal));
            var mode = isSecret ? DurableFile.Secret : StoredPath.IsFile(_configFile) ? File.GetUnixFileMode(_configFile) : DurableFile.Public;
            Directory.CreateDirectory(Path.GetDirectoryName(_configFile)!);
            DurableFile.Replace(_configFile, Encoding.UTF8.GetBytes($"{settings}\n"), mode);
        }
    }

    public void Dispose()
    {
        Own.Dispose();
        Docker.Dispose();
    }

    private static DaemonOptions Load(string path) =>
        new DaemonConfiguration(path, new Dictionary<DaemonSetting, IReadOnlyList<string>>()).Load();

    private static DaemonOptions Load(JsonObject settings)
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, settings.ToJsonString());
            return Load(path);
        }
        catch (FormatException e)
        {
            throw new FormatException(e.Message.Replace(path, "daemon.json", StringComparison.Ordinal), e);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static string? Refusal(JsonObject settings)
    {
        try
        {
            _ = Load(settings);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }
}
