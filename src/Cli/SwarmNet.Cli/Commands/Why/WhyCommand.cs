using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Cli.Commands.Why;

/// <summary><c>swarm why</c>: not Docker's.</summary>
internal static class WhyCommand
{
    public static Command Command => new()
    {
        Use = "why [OPTIONS] [SERVICE|TASK|NODE|NETWORK]",
        Short = "Explain what is wrong, and what would help",
        Long = "Explain what is wrong, and what would help.\n\nWithout a name it lists everything that is in trouble.\nThe exit code is 1 when something is wrong.",
        Example = "{0} why\n{0} why web\n{0} why node3\n{0} why db --from web",
        Flags = flags =>
        {
            flags.AddText("format,f", FlagTexts.InspectFormat);
            flags.AddText("from", "Explain how the name resolves in this service's tasks, and whether they may connect", type: "service");
            flags.AddText("type", "Look only for a \"service\", \"task\", \"node\" or \"network\"");
        },
        Complete = context => [.. ServiceCommands.ServiceNames(context),
            .. context.Client.GetAll<EngineNode>("/nodes").Select(node => node.Hostname),
            .. NetworkCommands.NetworkNames(context)],
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var (client, flags) = (invocation.Context.Client, invocation.Flags);
        var (from, type) = (flags.Text("from"), flags.Text("type"));
        var bytes = client.GetBytes(
            invocation.Args is [var name] ? WhyCalls.OfName.PathOf(new(name, from, type)) : WhyCalls.OfSwarm.PathOf(new(from, type)));
        var answer = EngineCalls.Read<WhyAnswer>(WhyCalls.OfName, bytes);
        if (flags.Text("format") is { Length: > 0 } format)
        {
            InspectFormat.WriteOne(invocation, format, Json.Parse(bytes).Element);
        }
        else
        {
            invocation.Out.Write($"{$"{answer.Type} {answer.Name}".TrimEnd()}: {answer.Summary}\n");
            foreach (var reason in answer.Reasons)
            {
                invocation.Context.Flush();
                invocation.Out.Write($"\n{string.Join('\n', ReasonText.Lines(reason, client))}\n");
            }
        }

        return answer.Healthy ? 0 : 1;
    }
}
