using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Turns a line with details (<c>[time ]key=value,... text</c>) into <c>name.slot.id@node    | text</c>.</summary>
internal sealed class ServiceLogFormatter
{
    private const string NodeLabel = "com.docker.swarm.node.id";
    private const string ServiceLabel = "com.docker.swarm.service.id";
    private const string TaskLabel = "com.docker.swarm.task.id";

    // Workers choose the details and the IDs in them. This is enough for the usual details of about 25,000 tasks.
    private const int MaxRememberedChars = 4 << 20;

    private readonly FlagSet _flags;
    private readonly Names _names;
    private readonly int _slotDigits;

    // By the details of a line, which are the same for all lines of a task.
    private readonly Dictionary<string, string> _prefixes = new(StringComparer.Ordinal);
    private int _rememberedChars;

    public ServiceLogFormatter(FlagSet flags, Names names, int slotDigits)
    {
        _flags = flags;
        _names = names;
        _slotDigits = slotDigits;
    }

    public string Format(string line)
    {
        var timestamps = _flags.IsSet("timestamps");
        var time = "";
        if (timestamps)
        {
            var space = line.IndexOf(' ', StringComparison.Ordinal);
            if (space < 0)
            {
                return line;
            }

            time = line[..(space + 1)];
            line = line[(space + 1)..];
        }

        var end = line.IndexOf(' ', StringComparison.Ordinal);
        var asSent = end < 0 ? line : line.AsSpan(0, end);
        var prefixes = _prefixes.GetAlternateLookup<ReadOnlySpan<char>>();
        if (!prefixes.TryGetValue(asSent, out var prefix))
        {
            _rememberedChars += asSent.Length;
            if (_rememberedChars > MaxRememberedChars)
            {
                _prefixes.Clear();
                _names.Forget();
                _rememberedChars = asSent.Length;
            }

            prefixes[asSent] = prefix = Prefix(asSent.ToString());
        }

        return string.Concat(time, prefix, end < 0 ? "" : line.AsSpan(end + 1));
    }

    private string Prefix(string asSent)
    {
        var details = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in asSent.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            details[Uri.UnescapeDataString(KeyValue.Cut(pair, out var value))] = Uri.UnescapeDataString(value ?? "");
        }

        var (node, service, task) = (details.GetValueOrDefault(NodeLabel, ""), details.GetValueOrDefault(ServiceLabel, ""), details.GetValueOrDefault(TaskLabel, ""));
        details.Remove(NodeLabel);
        details.Remove(ServiceLabel);
        details.Remove(TaskLabel);
        var shown = _flags.IsSet("details") ? string.Join(',', details.Select(pair => $"{pair.Key}={pair.Value}")) + " " : "";
        return $"{Escape(BuildPrefix(node, service, task))}    | {Escape(shown)}";
    }

    /// <summary>The task's own output stays as it is. Host names and labels must not steer the terminal or forge a line.</summary>
    private static string Escape(string text) => PrintableWriter.Escape(text).ReplaceLineEndings("\\n");

    private string BuildPrefix(string node, string service, string task)
    {
        var slot = _names.TaskSlot(task);
        var name = _names.Service(service);
        name = slot == 0 ? $"{name}.{node}" : string.Create(CultureInfo.InvariantCulture, $"{name}.{slot}");
        var padding = slot == 0 ? "" : new string(' ', Math.Max(0, _slotDigits - slot.ToString(CultureInfo.InvariantCulture).Length));
        if (!_flags.IsSet("no-task-ids"))
        {
            name += "." + (_flags.IsSet("no-trunc") ? task : GoText.ShortId(task));
        }

        return $"{name}@{_names.Node(node)}{padding}";
    }
}
