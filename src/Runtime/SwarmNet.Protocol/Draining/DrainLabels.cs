using System.Text.Json;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol.Extensions.Draining;

/// <summary>What a service asks for between leaving the balancers and the stop signal. The readers throw as those of <see cref="LabelValue"/> do.</summary>
public static class DrainLabels
{
    /// <summary>Service label: how long a task's connections are waited for.</summary>
    public const string DrainTime = "swarmnet.drain-time";

    /// <summary>
    /// Container label, as it belongs to the image and has the container's powers: a line for <c>/bin/sh -c</c>, <c>["PROGRAM", …]</c>, or Compose's list in JSON,
    /// <c>[{"command": […], "user": …, "working_dir": …, "environment": {…}}, …]</c>.
    /// </summary>
    public const string PreStop = "swarmnet.pre-stop";

    /// <summary>Most hooks of one service.</summary>
    public const int MaxHooks = 16;

    private static readonly TimeSpan s_leastHookTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_longest = TimeSpan.FromHours(1);

    /// <summary>At most an hour; null when the service does not say it.</summary>
    public static TimeSpan? DrainTimeOf(Annotations? service) => KnownLabels.DrainTime.Read(service?.Labels);

    /// <summary>How long all hooks together may take: the stop grace period, but 10 s at least and an hour at most.</summary>
    public static TimeSpan HookTimeOf(ContainerSpec container) =>
        TimeSpan.FromTicks(Math.Clamp(container.StopGracePeriod?.ToTimeSpan().Ticks ?? 0, s_leastHookTime.Ticks, s_longest.Ticks));

    /// <summary>In their order. Pass a service's specification, never a container's, which has its image's labels too.</summary>
    public static IReadOnlyList<PreStopHook> HooksOf(ContainerSpec? container)
    {
        if (container is null || !container.Labels.TryGetValue(PreStop, out var text) || text.Length == 0)
        {
            return [];
        }

        // "[ -f FILE ] && …" is the shell's.
        if (text is not ['[', '"' or '{', ..])
        {
            return [new(["/bin/sh", "-c", text], "", "", [])];
        }

        try
        {
            using var json = JsonDocument.Parse(text);
            return text[1] == '"' ? [new(Words(json.RootElement), "", "", [])]
                : json.RootElement.GetArrayLength() <= MaxHooks ? [.. json.RootElement.EnumerateArray().Select(Hook)]
                : throw new JsonException();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw LabelValue.Wrong(
                PreStop, text, $"a line for the shell, [\"PROGRAM\", …], or a list of at most {MaxHooks} like [{{\"command\": [\"PROGRAM\", …]}}], each perhaps with user, working_dir and environment,");
        }
    }

    private static PreStopHook Hook(JsonElement item)
    {
        var hook = item.EnumerateObject().Aggregate(new PreStopHook([], "", "", []), static (hook, field) => field.Name switch
        {
            "command" => hook with { Command = Words(field.Value) },
            "user" => hook with { User = Text(field.Value) },
            "working_dir" => hook with { WorkingFolder = Text(field.Value) },
            "environment" => hook with { Environment = [.. field.Value.EnumerateObject().Select(variable => $"{variable.Name}={Text(variable.Value)}")] },
            _ => throw new JsonException(),
        });
        return hook.Command.Count > 0 ? hook : throw new JsonException();
    }

    private static List<string> Words(JsonElement list) => list.EnumerateArray().Select(Text).ToList() is [not "", ..] and var words ? words : throw new JsonException();

    private static string Text(JsonElement value) => value.GetString() ?? throw new JsonException();
}
