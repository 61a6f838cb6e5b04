using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands;

/// <summary>A stop by a project's name of a container stops its service. One by its ID or its task's name ends only that task.</summary>
internal static class TaskStopNote
{
    /// <summary>What to tell after the stop; null if the name does not mean a running task of a stack. Ask before the stop.</summary>
    public static string? For(CliContext context, string name)
    {
        // A task's names have a dot, and its ID has at least 12 characters here.
        if (!name.Contains('.', StringComparison.Ordinal) && !name.All(char.IsAsciiHexDigitLower) && !IsTaskId(name))
        {
            return null;
        }

        return ServiceOf(Inspect(context.Client, name), name) is { Length: > 0 } service
            ? $"note: {name} is one task of the service {service}, so the swarm may replace it. "
                + $"`{context.ProgramName} service stop {service}` keeps the service stopped"
            : null;
    }

    private static bool IsTaskId(string name) => name.Length >= 12 && name.All(char.IsAsciiLetterOrDigit);

    private static ContainerDetails? Inspect(EngineClient client, string name)
    {
        try
        {
            return client.Get<ContainerDetails>($"/containers/{Query.Name(name)}/json");
        }
        catch (EngineException)
        {
            // The stop itself reports what is wrong.
            return null;
        }
    }

    private static string? ServiceOf(ContainerDetails? found, string name)
    {
        if (found is not { State.Running: true })
        {
            return null;
        }

        // For a task's ID, the answer is the task.
        if (found.Answer.Read<TaskResponse>() is var task && task.Container.Labels.Has(StackLabels.Namespace))
        {
            return task.ServiceId;
        }

        var labels = found.Config.Labels;
        var meansTask = found.Id.StartsWith(name, StringComparison.Ordinal)
            || $"{found.Name}.".StartsWith($"/{name}.", StringComparison.Ordinal);
        return meansTask && labels.Has(StackLabels.Namespace) ? labels.ValueOf("com.docker.swarm.service.name") : null;
    }
}
