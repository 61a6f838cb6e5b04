using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Lab;

/// <summary>One host of a lab, as recorded in the lab's folder.</summary>
internal sealed record LabNode
{
    public required string Name { get; init; }

    public required string Address { get; init; }

    public required string Address6 { get; init; }

    /// <summary>The host's first process (holds its namespaces), as this machine numbers it; 0 when down.</summary>
    public ProcessMark Host { get; set; }

    /// <summary>The daemon in it, as this machine numbers it; 0 when down.</summary>
    public ProcessMark Daemon { get; set; }
}

/// <summary>A process id with the start time that tells it from a later process of the same number (proc(5), field 22 of stat).</summary>
internal readonly record struct ProcessMark(int Pid, long StartTicks)
{
    public static ProcessMark Of(int pid) => new(pid, ReadStartTicks(pid) ?? 0);

    [JsonIgnore]
    public bool IsAlive => Pid > 0 && ReadStartTicks(Pid) is { } ticks && ticks == StartTicks;

    /// <summary>Signals this process if it still runs, and never a later one with its number.</summary>
    public void Signal(int signal)
    {
        using var process = Pid > 0 ? PidFd.TryOpen(Pid) : null;

        // Checked after the opening, so that the descriptor is known to be this process's.
        if (process is not null && IsAlive)
        {
            process.SendSignal(signal);
        }
    }

    private static long? ReadStartTicks(int pid)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{pid}/stat");
            // The command name in parentheses may hold blanks; fields count from the last parenthesis: state is field 3.
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return fields[0] is "Z" or "X" ? null : long.Parse(fields[19]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

/// <summary>A lab as its folder records it. Several commands may change it at a time, each its own host: see <see cref="Update"/>.</summary>
internal sealed record LabState
{
    /// <summary>The format that this release writes. Records of formats 1 and 2 have no <see cref="Format"/>.</summary>
    public const int CurrentFormat = 3;

    public int Format { get; init; }

    public required string Name { get; init; }

    /// <summary>What runs containers, as the daemon's setting has it; empty for its default, and in records of format 1.</summary>
    public string Engine { get => field ?? ""; init; }

    /// <summary>The name of a <see cref="LabLayout"/>; null for the flat layout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Layout { get; init; }

    public required List<LabNode> Nodes { get; init; }

    public int NumberOf(LabNode node) => Nodes.FindIndex(n => n.Name == node.Name) + 1;

    /// <summary>The address at which the other hosts reach a host.</summary>
    public string AdvertiseAddressOf(LabNode node) =>
        LabLayout.Named(Layout)?.AdvertiseAddressOf(NumberOf(node)).ToString() ?? node.Address;

    public LabNode Node(string name) => Nodes.Find(n => n.Name == name)
        ?? throw new LabException($"lab \"{Name}\" has no host \"{name}\": it has {string.Join(", ", Nodes.Select(n => n.Name))} and {LabPaths.Outside}");

    /// <summary>Null without a readable record. Throws <see cref="LabException"/> for a record of a newer format.</summary>
    public static LabState? TryLoad(LabPaths paths)
    {
        try
        {
            // The version first: the rest of a newer record may have any shape.
            var json = File.ReadAllText(paths.StateFile);
            if (JsonSerializer.Deserialize(json, LabJson.Default.LabFormat) is { Format: > CurrentFormat and var format })
            {
                throw new LabException(
                    $"lab \"{paths.Lab}\" has format {format}, and this release reads formats up to {CurrentFormat}. Nothing was changed. "
                    + "Use the release that made the lab, or a later one.");
            }

            return JsonSerializer.Deserialize(json, LabJson.Default.LabState);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return null;
        }
    }

    public static LabState Load(LabPaths paths) => TryLoad(paths) ?? throw new LabException(Directory.Exists(paths.Folder)
        ? $"lab \"{paths.Lab}\" has lost its record, or is coming or going (remove what is left: swarm lab down --name {paths.Lab})"
        : $"there is no lab \"{paths.Lab}\" (start one: swarm lab up --name {paths.Lab})");

    /// <summary>Records a new lab and makes its folder.</summary>
    public void Create(LabPaths paths)
    {
        using var turn = TakeTurn();
        if (Directory.Exists(paths.Folder))
        {
            throw new LabException($"lab \"{paths.Lab}\" is there already (swarm lab status --name {paths.Lab}; end it: swarm lab down --name {paths.Lab})");
        }

        Directory.CreateDirectory(paths.Folder);
        Save(paths);
    }

    /// <summary>Changes one host's part of the record as it is now, not as this command read it. Nothing is written when the change throws.</summary>
    public static void Update(LabPaths paths, string host, Action<LabNode> change)
    {
        using var turn = TakeTurn();
        var state = Load(paths);
        change(state.Node(host));
        state.Save(paths);
    }

    /// <summary>Removes the record: the lab is ending.</summary>
    public static void Forget(LabPaths paths)
    {
        if (Directory.Exists(paths.Folder))
        {
            using var turn = TakeTurn();

            // A newer release may have made things that this one would leave behind.
            _ = TryLoad(paths);
            File.Delete(paths.StateFile);
        }
    }

    /// <summary>One command at a time reads and writes a record, for microseconds: one lock does for all labs, and none goes away with its lab's folder.</summary>
    private static FileStream TakeTurn()
    {
        Directory.CreateDirectory(LabPaths.AllLabs);
        var deadline = Environment.TickCount64 + 10_000;
        while (true)
        {
            try
            {
                return new FileStream(Path.Combine(LabPaths.AllLabs, ".lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (Environment.TickCount64 < deadline)
            {
                Thread.Sleep(1);
            }
        }
    }

    private void Save(LabPaths paths)
    {
        var temporary = paths.StateFile + ".tmp";
        File.WriteAllText(temporary, JsonSerializer.Serialize(this with { Format = CurrentFormat }, LabJson.Default.LabState));
        File.Move(temporary, paths.StateFile, overwrite: true);
    }
}

/// <summary>The one field that every format of a lab's record keeps.</summary>
internal sealed record LabFormat(int Format);

/// <summary>A host as <c>lab status --format json</c> shows it.</summary>
/// <param name="Name">Such as node1.</param>
/// <param name="Address">Its IPv4 address.</param>
/// <param name="Address6">Its IPv6 address; empty in a layout without IPv6.</param>
/// <param name="Daemon">running, stopped, or off with the whole host.</param>
/// <param name="Pid">The daemon's process as this machine numbers it; null when there is none.</param>
/// <param name="Socket">Path of the daemon's socket.</param>
internal sealed record LabHostStatus(string Name, string Address, string Address6, string Daemon, int? Pid, string Socket)
{
    /// <summary>The value for <c>--advertise-addr</c>, which differs from <see cref="Address"/> behind NAT.</summary>
    public required string AdvertiseAddr { get; init; }

    /// <summary>The value for <c>--data-path-addr</c>; null if the host needs none.</summary>
    public required string? DataPathAddr { get; init; }

    /// <summary>How its daemon ended; absent while it runs, and if that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ended { get; init; }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(LabState))]
[JsonSerializable(typeof(LabFormat))]
[JsonSerializable(typeof(List<LabHostStatus>))]
internal sealed partial class LabJson : JsonSerializerContext;

/// <summary>A lab command that cannot be done; the message is for the user.</summary>
internal sealed class LabException(string message) : Exception(message);
