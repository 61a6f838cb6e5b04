using System.Collections.Concurrent;
using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Diagnostics;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Why;

/// <summary>A manager's reasons as lines: for <c>why</c>, under lists of tasks, and for a stack that did not converge.</summary>
internal static class ReasonText
{
    private const int MaxServices = 5;
    private const int MaxLogBytes = 256 << 10;

    // The task's node may never answer.
    private static readonly TimeSpan s_logPatience = TimeSpan.FromSeconds(5);

    /// <summary>The reasons of a service; none when it is gone, or the manager does not tell any.</summary>
    public static List<WhyReason> OfService(EngineClient client, string service)
    {
        try
        {
            return client.Call(WhyCalls.OfName, new(service, Type: "service")).Reasons;
        }
        catch (EngineException)
        {
            return [];
        }
    }

    /// <summary>What is still wrong with the services of tasks that have errors. On standard error: the table stays Docker's.</summary>
    public static void WriteUnder(CliContext context, IEnumerable<TaskResponse> tasks)
    {
        var services = tasks.Where(task => task.Error.Length > 0).OrderByDescending(task => task.UpdatedAt).Select(task => task.ServiceId);
        foreach (var reason in services.Distinct().Take(MaxServices).SelectMany(id => OfService(context.Client, id))
            .Where(reason => !reason.Note))
        {
            context.Flush();
            context.Error.Write($"\n{string.Join('\n', Lines(reason, client: null))}\n");
        }
    }

    /// <summary>With a <paramref name="client"/>, a log that the managers do not have is fetched from its node.</summary>
    public static List<string> Lines(WhyReason reason, EngineClient? client)
    {
        var evidence = client is not null && reason.LogOf is { Length: > 0 } task ? Log(client, task) : reason.Lines;
        List<string> lines = [$"{reason.Subject}: {reason.Text}", .. evidence.Select(line => "  | " + line)];
        return reason.Cure is { Length: > 0 } cure ? [.. lines, "  -> " + cure, .. Losses(reason.Remedies)] : lines;
    }

    /// <summary>A line for each command of a reason or a finding that can lose something.</summary>
    public static IEnumerable<string> Losses(IEnumerable<Remedy> remedies) => remedies.Where(remedy => remedy.Loses.Length > 0)
        .Select(remedy => $"  !  `{remedy.Command}` loses {remedy.Loses}");

    private static IEnumerable<string> Log(EngineClient client, string taskId)
    {
        var parts = new ConcurrentQueue<string>();
        var reader = new Thread(() => ReadLog(client, taskId, parts)) { IsBackground = true };
        reader.Start();
        reader.Join(s_logPatience);
        return string.Concat(parts).Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(TaskStatusLimits.MaxLines)
            .Select(line => Printable.Of(TaskStatusLimits.Cut(line, TaskStatusLimits.MaxLine)).TrimEnd());
    }

    private static void ReadLog(EngineClient client, string taskId, ConcurrentQueue<string> parts)
    {
        try
        {
            var hasTerminal = client.Get<TaskResponse>($"/tasks/{taskId}").Container.TTY == true;
            using var response = client.Send(HttpMethod.Get, $"/tasks/{taskId}/logs?stderr=1&stdout=1&tail={TaskStatusLimits.MaxLines}");
            var bytes = new byte[MaxLogBytes];
            using var body = new MemoryStream(bytes, 0, response.Content.ReadAsStream().ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false));
            foreach (var part in hasTerminal ? [Encoding.UTF8.GetString(body.ToArray())] : LogStream.Frames(body).Select(frame => Encoding.UTF8.GetString(frame.Bytes)))
            {
                parts.Enqueue(part);
            }
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or CliException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            parts.Enqueue($"\n(the log could not be read: {error.Message})");
        }
    }
}
