using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Creates the job of <c>project run</c>, and connects to it as well as the caller's role and the nodes allow.</summary>
internal sealed class RunJob(Invocation invocation, JsonNode spec, KeyValuePair<string, string>[] credentials)
{
    // A pipe that nobody writes to, as in many build systems, is no input.
    private static readonly TimeSpan s_inputTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CliContext _context = invocation.Context;
    private readonly FlagSet _flags = invocation.Flags;

    public int Run(bool hasTerminal)
    {
        var console = new OneOffConsole(invocation) { HasTerminal = hasTerminal };
        if (_flags.IsSet("detach"))
        {
            // An earlier leader removes it after an hour.
            if (_flags.IsSet("rm") && ManagerLevels.AllHave(_context.Client, FeatureLevel.ProjectData))
            {
                spec["Labels"]![KnownLabels.OneOffRemove.Name] = "ended";
            }

            invocation.Out.WriteLine(OneOffCommand.AwaitStart(_context, Create(console)));
            return 0;
        }

        if (_context.Client.Get("/swarmnet/whoami").Text("Role") is not "admin" and var role)
        {
            return RunWithoutInput($"the role {role} may not attach to it");
        }

        var holds = _context.Client.Get("/nodes").Items().Where(node => node.Text("Status", "State") != "down")
            .All(node => node.Number("SwarmNet", "FeatureLevel") >= FeatureLevel.ProjectData && node.IsTrue("SwarmNet", "OwnEngine"));
        console = new(invocation) { HasTerminal = hasTerminal, AttachesFirst = holds };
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

    private int RunWithoutInput(string reason)
    {
        if (_flags.IsSet("interactive"))
        {
            if (!_context.InputIsTerminal && HasInput())
            {
                throw new CliException($"the command was not run, because it cannot get its input: {reason}. Mount the input as a file");
            }

            invocation.Error.WriteLine($"note: the command gets no input: {reason}");
        }

        return Follow(new(invocation) { HasInput = false, HasTerminal = false });
    }

    private bool HasInput()
    {
        var first = Task.Run(() => _context.OpenInput().ReadByte());
        return first.Wait(s_inputTimeout) && first.Result >= 0;
    }

    private int Follow(OneOffConsole console) =>
        OneOffCommand.Complete(_context, Create(console), (string)spec["Name"]!, console, _flags.IsSet("rm"));

    private string Create(OneOffConsole console)
    {
        var job = spec.DeepClone();
        var container = job["TaskTemplate"]!["ContainerSpec"]!;
        (container["TTY"], container["OpenStdin"]) = (console.HasTerminal, console.HasInput);
        if (console.AttachesFirst)
        {
            job["Labels"]![KnownLabels.OneOffStart.Name] = "attached";
            job["TaskTemplate"]!["LogDriver"]!["Options"]!["max-size"] = "10m";
        }

        return _context.Client.Post("/services/create", job, credentials).Text("ID");
    }
}
