namespace SwarmNet.Engine.Containers;

/// <summary>The cgroups of containers, whichever hierarchy the host has; only to look and to clean up: the runtime makes them.</summary>
internal static class Cgroups
{
    /// <summary>What to do when <see cref="HasMemory"/> is false.</summary>
    public const string MemoryRemedy = "add cgroup_enable=memory to the kernel command line (cmdline.txt on a Raspberry Pi) and reboot";

    private const string Root = "/sys/fs/cgroup";

    /// <summary>Whether the host has only the version 2 hierarchy.</summary>
    public static bool IsVersion2 => File.Exists(Root + "/cgroup.controllers");

    /// <summary>Whether memory can be limited. The kernel of Raspberry Pi OS starts with that controller disabled.</summary>
    public static bool HasMemory => IsVersion2
        ? Read(Root + "/cgroup.controllers").Split(' ').Contains("memory")
        : File.Exists(Root + "/memory/memory.limit_in_bytes");

    /// <summary>Whether swap can be limited.</summary>
    public static bool HasSwapLimit => IsVersion2 || File.Exists(Root + "/memory/memory.memsw.limit_in_bytes");

    /// <summary>Where a container's processes are: under the parent, or in a scope of systemd's where that runs the host.</summary>
    public static string PathOf(string parent, string id) =>
        SystemdScope.IsBooted ? SystemdScope.PathOf(parent, id) + "/container" : $"/{parent.Trim('/')}/{id}";

    /// <summary>The cgroup of a process (cgroups(7)); of version 1 that of its memory. Throws <see cref="IOException"/> when the process is gone.</summary>
    public static string Of(int pid) => File.ReadLines($"/proc/{pid}/cgroup").Select(line => line.Split(':', 3)).FirstOrDefault(parts => parts[1] == (IsVersion2 ? "" : "memory"))
        is [_, _, not "/" and var path] ? path : throw new IOException($"process {pid} is in no cgroup of its own");

    /// <summary>The scope that a container's cgroup is in; empty when there is none.</summary>
    public static string ScopeOf(string path) => Path.GetDirectoryName(path) is { } scope && scope.EndsWith(".scope", StringComparison.Ordinal) ? scope : "";

    /// <summary>Removes a container's cgroup, and what systemd does not remove of its scope: that it knows only some hierarchies of version 1.</summary>
    public static void RemoveOf(string path)
    {
        Remove(path);
        if (ScopeOf(path) is { Length: > 0 } scope && !IsVersion2)
        {
            foreach (var folder in Folders(scope).Where(f => !f.StartsWith(Root + "/systemd/", StringComparison.Ordinal) && !f.StartsWith(Root + "/unified/", StringComparison.Ordinal)))
            {
                RemoveTree(folder);
            }
        }
    }

    /// <summary>Removes the cgroup from every hierarchy; the kernel refuses while anything runs in it.</summary>
    public static void Remove(string path)
    {
        foreach (var folder in Folders(path))
        {
            RemoveTree(folder);
        }
    }

    /// <summary>Whether its processes are frozen.</summary>
    public static bool IsFrozen(string path) => IsVersion2
        ? Read($"{Root}{path}/cgroup.freeze") == "1"
        : Read($"{Root}/freezer{path}/freezer.state") == "FROZEN";

    /// <summary>Whether all its processes have come to a stop after <see cref="Freeze"/>.</summary>
    public static bool HasFrozen(string path) =>
        IsVersion2 ? Read($"{Root}{path}/cgroup.events").Contains("frozen 1", StringComparison.Ordinal) : IsFrozen(path);

    /// <summary>Begins to freeze its processes.</summary>
    public static void Freeze(string path) =>
        Write(path, "freezer", IsVersion2 ? "cgroup.freeze" : "freezer.state", IsVersion2 ? "1" : "FROZEN");

    /// <summary>Lets frozen processes go on, as the runtime's <c>resume</c> does.</summary>
    public static void Thaw(string path) =>
        Write(path, "freezer", IsVersion2 ? "cgroup.freeze" : "freezer.state", IsVersion2 ? "0" : "THAWED");

    /// <summary>How many of its processes the kernel has killed for memory; 0 when the cgroup is gone.</summary>
    public static long OomKills(string path) =>
        OomKillsIn(IsVersion2 ? $"{Root}{path}/memory.events" : $"{Root}/memory{path}/memory.oom_control");

    /// <summary>The counter <c>oom_kill</c> of a cgroup's file, or of <c>/proc/vmstat</c>.</summary>
    public static long OomKillsIn(string file)
    {
        const string Key = "\noom_kill ";
        var text = Read(file).AsSpan();
        var rest = text.IndexOf(Key) is >= 0 and var start ? text[(start + Key.Length)..] : [];
        return long.TryParse(rest.IndexOf('\n') is >= 0 and var end ? rest[..end] : rest, out var kills) ? kills : 0;
    }

    /// <summary>Whether it is certain that its own memory limit has not caused a kill.</summary>
    public static bool StayedBelowMemoryLimit(string path)
    {
        // The kernel counts "oom" for the cgroup whose limit is hit, and "oom_kill" for that of the victim (mm/memcontrol.c).
        if (IsVersion2)
        {
            return Read($"{Root}{path}/memory.events").Split('\n').Contains("oom 0");
        }

        return long.TryParse(Read($"{Root}/memory{path}/memory.max_usage_in_bytes"), out var peak)
            && long.TryParse(Read($"{Root}/memory{path}/memory.limit_in_bytes"), out var limit)
            && peak < limit / 10 * 9;
    }

    /// <summary>Writes a control file, unless the cgroup is gone.</summary>
    public static void Write(string path, string controller, string file, string value)
    {
        try
        {
            File.WriteAllText($"{Root}{(IsVersion2 ? "" : "/" + controller)}{path}/{file}", value);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The container has ended.
        }
    }

    /// <summary>The folders of the cgroup that exist.</summary>
    public static IEnumerable<string> Folders(string path)
    {
        var relative = path.TrimStart('/');
        return Directory.GetDirectories(Root).Append(Root).Select(hierarchy => Path.Combine(hierarchy, relative)).Where(Directory.Exists);
    }

    /// <summary>A control file's text; empty when the cgroup is gone, or is being removed.</summary>
    public static string Read(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllText(file).Trim() : "";
        }
        catch (IOException)
        {
            return "";
        }
    }

    private static void RemoveTree(string folder)
    {
        try
        {
            foreach (var child in Directory.GetDirectories(folder))
            {
                RemoveTree(child);
            }

            Directory.Delete(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Busy, or gone: the files in it are the kernel's.
        }
    }
}
