using System.Globalization;
using System.Text;
using Google.Protobuf;
using SwarmNet.Agent.Tasks;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;
using static Tmds.Linux.LibC;

namespace SwarmNet.Agent.Executor;

/// <summary>
/// Secrets and configs of tasks as files in memory: under the run folder where that is a tmpfs, else on a tmpfs mounted
/// there. They are made with the container's process, and go when the task has ended.
/// </summary>
internal sealed class DependencyFiles
{
    private readonly string _folder;

    public DependencyFiles(string runFolder)
    {
        _folder = Path.Combine(runFolder, "secrets");
        Directory.CreateDirectory(_folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        if (new DriveInfo(_folder).DriveFormat != "tmpfs")
        {
            MountTable.Mount("tmpfs", _folder, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0700");
        }
    }

    /// <summary>Where the files will be, by their paths in the task's container.</summary>
    public IReadOnlyDictionary<string, string> PathsOf(SwarmTask task)
    {
        var (spec, folder) = (task.Spec.Container, FolderOf(task.Id));
        var paths = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var i = 0; i < spec.Secrets.Count; i++)
        {
            var name = spec.Secrets[i].File?.Name is { Length: > 0 } given ? given : spec.Secrets[i].SecretName;
            paths[name.StartsWith('/') ? name : "/run/secrets/" + name] = Path.Combine(folder, SecretFile(i));
        }

        for (var i = 0; i < spec.Configs.Count; i++)
        {
            if (spec.Configs[i].TargetCase != ConfigReference.TargetOneofCase.Runtime)
            {
                var name = spec.Configs[i].File?.Name is { Length: > 0 } given ? given : spec.Configs[i].ConfigName;
                paths[name.StartsWith('/') ? name : "/" + name] = Path.Combine(folder, ConfigFile(i));
            }
        }

        return paths;
    }

    /// <summary>Writes the files of a task; none when it has no secrets and configs.</summary>
    /// <exception cref="TaskException">One is not on this node (temporary: it may be on its way), or cannot be expanded.</exception>
    public void Write(SwarmTask task, NodeDescription node, IDependencies dependencies)
    {
        var spec = task.Spec.Container;
        if (spec.Secrets.Count == 0 && spec.Configs.Count == 0)
        {
            return;
        }

        var folder = FolderOf(task.Id);
        Directory.CreateDirectory(folder);
        for (var i = 0; i < spec.Secrets.Count; i++)
        {
            var reference = spec.Secrets[i];
            var secret = dependencies.Secret(reference.SecretId) ?? throw Missing("secret", reference.SecretName);
            var data = Expand($"secret {reference.SecretName}", secret.Spec.Data, secret.Spec.Templating, task, node, dependencies);
            WriteFile(Path.Combine(folder, SecretFile(i)), data, reference.File);
        }

        for (var i = 0; i < spec.Configs.Count; i++)
        {
            var reference = spec.Configs[i];
            if (reference.TargetCase == ConfigReference.TargetOneofCase.Runtime)
            {
                continue;
            }

            var config = dependencies.Config(reference.ConfigId) ?? throw Missing("config", reference.ConfigName);
            var data = Expand($"config {reference.ConfigName}", config.Spec.Data, config.Spec.Templating, task, node, dependencies);
            WriteFile(Path.Combine(folder, ConfigFile(i)), data, reference.File);
        }
    }

    public void Remove(string taskId)
    {
        if (StoredPath.IsFolder(FolderOf(taskId)))
        {
            Directory.Delete(FolderOf(taskId), recursive: true);
        }
    }

    /// <summary>Gives a task the files that state format 1 kept under its container's id. Bind mounts of them follow the rename.</summary>
    public void Adopt(string containerId, string taskId)
    {
        if (StoredPath.IsFolder(FolderOf(containerId)) && !StoredPath.IsFolder(FolderOf(taskId)))
        {
            Directory.Move(FolderOf(containerId), FolderOf(taskId));
        }
    }

    /// <summary>Removes the files of all tasks but the given ones.</summary>
    public void RemoveOthers(IReadOnlySet<string> taskIds)
    {
        foreach (var folder in Directory.GetDirectories(_folder).Where(f => !taskIds.Contains(Path.GetFileName(f))))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Unmounts the tmpfs, this daemon's or an earlier one's, when it holds nothing any more.</summary>
    public void Close()
    {
        if (!Directory.EnumerateFileSystemEntries(_folder).Any())
        {
            MountTable.Unmount(_folder);
        }
    }

    private static string SecretFile(int index) => "s" + index;

    private static string ConfigFile(int index) => "c" + index;

    private string FolderOf(string taskId) => Path.Combine(_folder, taskId);

    private static TaskException Missing(string kind, string name) => new($"{kind} {name} has not reached this node yet", isTemporary: true);

    private static byte[] Expand(string name, ByteString data, Driver? templating, SwarmTask task, NodeDescription node, IDependencies dependencies)
    {
        if (templating is null || templating.Name.Length == 0)
        {
            return data.ToByteArray();
        }

        if (templating.Name != "golang")
        {
            throw new TaskException($"unrecognized template type {templating.Name}");
        }

        var spec = task.Spec.Container;

        // A template may ask many times: nothing is searched for each time.
        var secrets = spec.Secrets.ToLookup(secret => secret.File?.Name);
        var configs = spec.Configs.ToLookup(config => config.File?.Name);
        var variables = spec.Env.Select(entry => entry.Split('=', 2)).Where(parts => parts.Length == 2).ToLookup(parts => parts[0], parts => parts[1]);
        var functions = new Dictionary<string, Func<string, string>>
        {
            ["secret"] = target => secrets[target].FirstOrDefault() is { } s && dependencies.Secret(s.SecretId) is { } found
                ? found.Spec.Data.ToStringUtf8() : throw new TemplateException($"secret target {target} not found"),
            ["config"] = target => configs[target].FirstOrDefault() is { } c && dependencies.Config(c.ConfigId) is { } found
                ? found.Spec.Data.ToStringUtf8() : throw new TemplateException($"config target {target} not found"),
            ["env"] = name => variables[name].LastOrDefault(""),
        };
        try
        {
            return Encoding.UTF8.GetBytes(new TaskTemplate(task, node, functions).Expand(data.ToStringUtf8()));
        }
        catch (TemplateException e)
        {
            throw new TaskException($"expanding {name} failed: {e.Message}", inner: e);
        }
    }

    private static void WriteFile(string path, byte[] data, FileTarget? target)
    {
        // A container that was created ahead has mounted the file.
        if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(data))
        {
            DurableFile.ReplaceUnsynced(path, data, DurableFile.Secret);
        }

        FileNodes.ChangeOwner(path, Id(target?.Uid), Id(target?.Gid));
        FileNodes.ChangeMode(path, (ushort)((target?.Mode ?? 0) & 0xFFF));
    }

    private static uint Id(string? text) => string.IsNullOrEmpty(text) ? 0
        : int.TryParse(text, CultureInfo.InvariantCulture, out var id) ? (uint)id : throw new TaskException($"invalid user or group id of a secret or config: {text}");
}
