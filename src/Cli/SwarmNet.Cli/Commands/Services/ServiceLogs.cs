using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands;

/// <summary><c>service logs</c>: each line behind the task and node it came from.</summary>
internal static class ServiceLogs
{
    public static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var target = invocation.Args[0];
        var raw = flags.IsSet("raw");
        var (kind, id, tty, replicas) = Find(client, target);
        if (tty && !raw)
        {
            throw new CliException($"tty {kind} logs only supported with --raw");
        }

        var query = new Query() { ["stderr"] = "1", ["stdout"] = "1", ["tail"] = flags.Text("tail") };
        // The details carry the labels that tell which task wrote a line: always asked for, unless lines are wanted raw.
        if (!raw || flags.IsSet("details"))
        {
            query["details"] = "1";
        }

        LogStream.AddCommon(query, flags, invocation.Context.Time);
        using var response = client.Send(HttpMethod.Get, $"/{kind}s/{Query.Escape(id)}/logs?{query}");
        invocation.Context.Flush();
        if (tty)
        {
            using var output = invocation.Context.OpenOutput(false);
            response.Content.ReadAsStream().CopyTo(output);
            return 0;
        }

        var formatter = raw ? null : new ServiceLogFormatter(flags, new Names(client, !flags.IsSet("no-resolve")), replicas);
        LogStream.Copy(response.Content.ReadAsStream(), invocation.Context, formatter is null ? null : formatter.Format);
        return 0;
    }

    private static (string Kind, string Id, bool Tty, int Padding) Find(EngineClient client, string target)
    {
        try
        {
            var service = ServiceCommands.Read(client, target);
            return ("service", target, service.Container.TTY == true, $"{service.Replicas}".Length);
        }
        catch (EngineException error) when (error.Status == 404)
        {
            TaskResponse task;
            try
            {
                task = client.Get<TaskResponse>($"/tasks/{Query.Escape(target)}");
            }
            catch (EngineException missing) when (missing.Status == 404)
            {
                throw new CliException($"no such task or service: {target}");
            }

            return ("task", target, task.Container.TTY == true, TaskPadding(client, task));
        }
    }

    private static int TaskPadding(EngineClient client, TaskResponse task)
    {
        try
        {
            return $"{ServiceCommands.Read(client, task.ServiceId).Replicas}".Length;
        }
        catch (EngineException)
        {
            return 1;
        }
    }
}
