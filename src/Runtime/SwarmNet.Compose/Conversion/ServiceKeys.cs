using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Compose.Export;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary>The keys of a service that stand for one field each. A row gives a key's schema, its import and its export.</summary>
internal static class ServiceKeys
{
    private static readonly Kind<string?> s_text = new(ValueShape.Text, option => option.Text, text => Values.Text(text));
    private static readonly Kind<IList<string>?> s_texts = new(new ListShape(ValueShape.Text), option => option.Texts, Values.Texts);
    private static readonly Kind<bool?> s_switch = new(ValueShape.Switch, option => option.Switch, Values.Switch);
    private static readonly Kind<bool?> s_flag = new(ValueShape.Switch, option => option.TrueOrNull, Values.IfTrue);
    private static readonly Kind<TimeSpan?> s_duration = new(ValueShape.Duration, option => option.Duration, Values.Duration);
    private static readonly Shape s_swap =
        ValueShape.Parsed("a size like 512m, or -1", isPlain: false, text => Quantity.Swap(text).ToString(CultureInfo.InvariantCulture));

    public static IReadOnlyList<Row> All { get; } =
    [
        s_text.Of("hostname", c => c.Hostname, (c, v) => c.Hostname = v),
        s_text.Of("working_dir", c => c.Dir, (c, v) => c.Dir = v),
        s_text.Of("user", c => c.User, (c, v) => c.User = v),
        s_texts.Of("group_add", c => c.Groups, (c, v) => c.Groups = v),
        s_switch.Of("init", c => c.Init, (c, v) => c.Init = v),
        s_text.Of("stop_signal", c => c.StopSignal, (c, v) => c.StopSignal = v),
        s_duration.Of("stop_grace_period", c => c.StopGracePeriod, (c, v) => c.StopGracePeriod = v),
        s_flag.Of("tty", c => c.TTY, (c, v) => c.TTY = v),
        s_flag.Of("stdin_open", c => c.OpenStdin, (c, v) => c.OpenStdin = v),
        s_flag.Of("read_only", c => c.ReadOnly, (c, v) => c.ReadOnly = v),
        new Kind<long?>(ValueShape.Whole("a number from -1000 to 1000", -1000, 1000), option => option.Number, v => Values.Number(v))
            .Of("oom_score_adj", c => c.OomScoreAdj, (c, v) => c.OomScoreAdj = v),
        new("memswap_limit", s_swap, ImportSwap, task => Values.Size(task.Resources switch
        {
            { SwapBytes: { } swap, Limits.MemoryBytes: { } memory } => swap < 0 ? -1 : memory + swap,
            _ => null,
        }), "it counts memory and swap together, so it needs a memory limit that is not above it"),
        new("mem_swappiness", ValueShape.Count, (_, _) => { }, _ => null,
            "nodes with cgroup v2 have no swappiness; for others, use service update --memory-swappiness"),
    ];

    /// <summary>Compose counts memory and swap together, and the API counts swap alone.</summary>
    private static void ImportSwap(Option service, TaskSpec task)
    {
        var total = ValueShape.ParseWhole(service.Node?["memswap_limit"]?.Text ?? "");
        if (task.Resources?.Limits?.MemoryBytes is > 0 and var memory && (total == -1 || total >= memory))
        {
            task.Resources.SwapBytes = service["memswap_limit"].Number == -1 ? -1 : total - memory;
        }
    }

    /// <summary><c>Import</c> gets the whole service: a key that it does not ask for is reported as ignored.</summary>
    internal sealed record Row(
        string Key, Shape Shape, Action<Option, TaskSpec> Import, Func<TaskSpec, Node?> Export, string? WhyIgnored = null);

    private sealed record Kind<T>(Shape Shape, Func<Option, T> Read, Func<T, Node?> Write)
    {
        public Row Of(string key, Func<ContainerSpec, T> get, Action<ContainerSpec, T> set) => new(
            key, Shape, (service, task) => set(task.ContainerSpec!, Read(service[key])), task => Write(get(task.ContainerSpec ?? new())));
    }
}
