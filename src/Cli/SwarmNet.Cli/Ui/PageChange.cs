using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Ui;

/// <summary>
/// Changes by the commands' own code, in a context that has nothing of this host: no files, no variables, no registry credentials.
/// An answer's <c>Text</c> is what the command would have printed.
/// </summary>
internal sealed class PageChange : IDisposable
{
    private const string Nowhere = "/(pasted)/";

    // Deep, so that a path that starts with ".." is still known for a relative one.
    private const string Folder = Nowhere + "a/b/c/d/e/f/g/h";

    private readonly StringWriter _text = new(CultureInfo.InvariantCulture);
    private readonly Invocation _invocation;

    public PageChange(EngineClient client)
    {
        var context = new CliContext { Out = _text, Error = _text, OpenInput = () => Stream.Null, OpenOutput = _ => Stream.Null, Environment = _ => null, Client = client };
        var (global, flags) = (SwarmCli.Root.DeclareFlags(), new FlagSet());
        global.Parse(["--config", "/dev/null"], interspersed: false);
        context.ApplyGlobalFlags(global);
        StackFlags.Deploy(flags);
        flags.Parse(["--detach"], interspersed: false);
        _invocation = new Invocation(context, UiCommand.Command, "swarm ui", flags, []);
    }

    /// <summary>Takes <c>{Replicas}</c>.</summary>
    public JsonObject Scale(string serviceId, Json body)
    {
        var replicas = ulong.TryParse(body.At("Replicas").Raw(), out var number) ? number : throw new CliException("replicas are a whole number, 0 or more");
        ServiceCommands.ScaleOne(_invocation, serviceId, replicas);
        return new() { ["Text"] = $"{_text}Scaled to {replicas}" };
    }

    /// <summary>Takes the <c>{Version}</c> of the preview that was shown.</summary>
    public JsonObject RollBack(string serviceId, Json body)
    {
        var service = _invocation.Context.Client.Get<EngineService>($"/services/{serviceId}");
        return (long)service.VersionIndex == body.Number("Version")
            ? Run("service", "rollback", serviceId)
            : throw PageHttp.Refusal(409, "the service has changed since this was shown, so nothing was done: look again");
    }

    /// <summary>Runs a command with <c>--detach</c>. Its last argument is the object, whose name it prints.</summary>
    public JsonObject Run(params string[] command)
    {
        string[] arguments = ["--config", "/dev/null", .. command[..^1], "--detach", command[^1]];
        var exitCode = new CommandRunner(_invocation.Context, SwarmCli.Root).RunAsync(arguments, default).GetAwaiter().GetResult();
        var text = string.Join('\n', _text.ToString().Split('\n').Where(line => line != command[^1])).Trim();
        return exitCode == 0 ? new() { ["Text"] = text } : throw new CliException(text);
    }

    /// <summary>Takes <c>{Stack, File, Variables, Prune}</c>. The answer has a <c>Plan</c> when there is something to do and nothing is refused.</summary>
    public JsonObject Plan(Json body)
    {
        var plan = MakePlan(body);
        PlanText.Write(_invocation.Context, plan.Answer);
        return new() { ["Text"] = _text.ToString(), ["Plan"] = PlanText.HasChanges(plan.Answer) && !PlanText.Errors(plan.Answer).Any() ? plan.Digest() : null };
    }

    /// <summary>Takes the same with that <c>Plan</c>, and plans again: so nothing is kept between the two calls.</summary>
    public JsonObject Deploy(Json body)
    {
        var plan = MakePlan(body);
        if (plan.Digest() != body.Text("Plan"))
        {
            throw PageHttp.Refusal(409, "the swarm or an image has changed since this plan was shown; nothing was done, plan again");
        }

        _text.GetStringBuilder().Clear();
        try
        {
            // A page cannot wait for a running migration.
            new Deployment(_invocation, timeout: TimeSpan.Zero).Run(new ReviewedPlanSource(_invocation, plan));
            return new() { ["Text"] = _text.ToString() };
        }
        catch (CliException error)
        {
            throw new CliException($"{_text}{error.Message}");
        }
    }

    public void Dispose() => _text.Dispose();

    private StackPlan MakePlan(Json body)
    {
        var stack = ComposeProject.Parse(body.Text("File"), new ComposeOptions
        {
            Name = StackLabel.Checked(body.Text("Stack")),
            WorkingDirectory = Folder,
            Environment = _ => null,
            OpenFile = path => path == Folder + "/.env" ? new MemoryStream(Encoding.UTF8.GetBytes(body.Text("Variables")))
                : throw new IOException("a pasted file cannot name other files; use variables, or \"swarm stack deploy\""),
        }).ToStack();
        if (stack.Services.SelectMany(service => service.TaskTemplate!.ContainerSpec!.Mounts ?? [])
            .FirstOrDefault(mount => mount.Source?.StartsWith(Nowhere, StringComparison.Ordinal) == true) is { } relative)
        {
            throw new CliException($"a pasted file has no folder: give the mount at {relative.Target} an absolute source");
        }

        return new StackPlanner(_invocation, new("always", body.IsTrue("Prune"), ResetScale: false))
            .Plan(StackFiles.Checked(_invocation, stack));
    }
}
