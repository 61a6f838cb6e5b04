using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.EngineApi;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>
/// Creates the job of <c>service run</c> or <c>project run</c>, and connects to it as well as the caller's role and the nodes allow.
/// </summary>
internal sealed class RunJob(Invocation invocation, ServiceSpec spec, KeyValuePair<string, string>[] credentials)
{
    // A pipe that nobody writes to, as in many build systems, is no input.
    private static readonly TimeSpan s_inputTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CliContext _context = invocation.Context;
    private readonly FlagSet _flags = invocation.Flags;

    /// <summary>Whether the job is removed when its command has ended, and not an hour later.</summary>
    public required bool Removes { get; init; }

    /// <summary>Creates the job without connecting to it, and returns its ID.</summary>
    public string Start(bool hasTerminal)
    {
        if (Removes)
        {
            spec.Labels![KnownLabels.OneOffRemove.Name] = "ended";
        }

        return Create(new(invocation) { HasTerminal = hasTerminal });
    }

    /// <summary>Returns the command's exit code.</summary>
    public int Run(bool hasTerminal)
    {
        if (Role() is not "admin" and var role)
        {
            return RunWithoutInput($"the role {role} may not attach to it");
        }

        var holds = _context.Client.GetAll<EngineNode>("/nodes").Where(node => node.State != "down")
            .All(node => node.HasOwnEngine);
        var console = new OneOffConsole(invocation) { HasTerminal = hasTerminal, AttachesFirst = holds };
        try
        {
            return Follow(console);
        }
        catch (CliException error) when (holds && console.IsRefused)
        {
            // The command has not started.
            return RunWithoutInput(error.Message);
        }
    }

    private string Role()
    {
        try
        {
            return _context.Client.Call(AccessCalls.WhoAmI).Role;
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // A Docker Engine has no roles.
            return "admin";
        }
    }

    private int RunWithoutInput(string reason)
    {
        var hasInput = _flags.IsSet("interactive") && !_context.InputIsTerminal ? AwaitInput() : null;
        if (hasInput is { IsCompleted: true, Result: true })
        {
            throw new CliException($"the command was not run, because it cannot get its input: {reason}. Mount the input as a file");
        }

        if (_flags.IsSet("interactive"))
        {
            invocation.Error.WriteLine($"note: the command gets no input: {reason}");
        }

        var exitCode = Follow(new(invocation) { HasInput = false, HasTerminal = false });
        return exitCode == 0 && hasInput is { IsCompleted: true, Result: true }
            ? throw new CliException($"the command has run without its input, which came later: {reason}. Mount the input as a file")
            : exitCode;
    }

    /// <summary>A program of a pipeline is waited for, however slow it is. For any other input, the result may still be open.</summary>
    private Task<bool> AwaitInput()
    {
        var hasInput = Task.Run(() => _context.OpenInput().ReadByte() >= 0);
        if (!hasInput.Wait(s_inputTimeout) && IsInPipeline())
        {
            invocation.Error.WriteLine("Waiting to see whether there is input (--interactive=false does not wait)");
            _context.Flush();
            hasInput.Wait();
        }

        return hasInput;
    }

    /// <summary>Whether this process's input is another one's standard output. Only Linux tells.</summary>
    private static bool IsInPipeline()
    {
        return OperatingSystem.IsLinux() && LinkOf("/proc/self/fd/0") is { } input && input.StartsWith("pipe:", StringComparison.Ordinal)
            && Directory.EnumerateDirectories("/proc").Any(process => LinkOf($"{process}/fd/1") == input);

        static string? LinkOf(string path) => new FileInfo(path).LinkTarget;
    }

    private int Follow(OneOffConsole console) =>
        OneOffCommand.Complete(_context, () => Create(console), spec.Name!, console, Removes);

    private string Create(OneOffConsole console)
    {
        var job = SpecParts.Copy(spec);
        var container = SpecParts.ContainerOf(job);
        container.TTY = console.HasTerminal;
        container.OpenStdin = console.HasInput;
        if (console.AttachesFirst)
        {
            job.Labels![KnownLabels.OneOffStart.Name] = "attached";
            job.TaskTemplate!.LogDriver!.Options!["max-size"] = "10m";
        }
        else
        {
            // The node then fails a read of the log if lines are missing from it.
            (container.Labels ??= new Dictionary<string, string>())[Protocol.OneOffLog.Label] = "True";
        }

        return _context.Client.Post("/services/create", job, EngineJson.Default.ServiceSpec, credentials).Read<ServiceCreateResponse>().ID!;
    }
}
