using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.FloatingAddresses;

/// <summary>Makes <c>init</c>, <c>update</c> and a drain wait for the floating addresses, and <c>doctor</c> name their holders.</summary>
internal sealed class FloatingCommands : CliFeature
{
    // A claim may take 30 s.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_drainPatience = TimeSpan.FromSeconds(15);

    protected override Command Amend(string path, Command command) => path switch
    {
        "init" or "update" => command with { Run = invocation => Update(invocation, command.Run!, isNew: path == "init") },
        "node update" => command with { Run = invocation => Drain(invocation, command.Run!) },
        "doctor" => command with { Run = invocation => Examine(invocation, command.Run!) },
        _ => command,
    };

    private static List<FloatingHolder> List(CliContext context) => context.Client.Call(FloatingCalls.List);

    private static void WriteHolders(Invocation invocation, List<FloatingHolder> addresses) => addresses.FindAll(one => one.Node.Length > 0)
        .ForEach(one => invocation.Out.WriteLine($"The floating address {one.Address} is held by {one.Node}."));

    private static int Update(Invocation invocation, Func<Invocation, int> update, bool isNew)
    {
        var (context, label) = (invocation.Context, KnownLabels.FloatingAddress);
        if (!invocation.Flags.Changed(label.Flag!) && !invocation.Flags.Changed(KnownLabels.FloatingConstraint.Flag!))
        {
            return update(invocation);
        }

        var before = isNew ? "" : context.Client.Get<EngineSwarm>("/swarm").Spec.Labels.ValueOf(label.Name);
        var (exitCode, start, addresses) = (update(invocation), context.Time.GetTimestamp(), new List<FloatingHolder>());
        Convergence.Wait(context, () => (addresses = List(context)).TrueForAll(one => one.Node.Length > 0 || one.Refused)
            || context.Time.GetElapsedTime(start) > s_patience);
        var failed = addresses.Where(one => one.Node.Length == 0).OrderBy(one => !one.Refused).FirstOrDefault();
        if (failed is null)
        {
            WriteHolders(invocation, addresses);
            return exitCode;
        }

        // It would be taken as soon as its owner is switched off.
        if (failed.Refused && invocation.Flags.Changed(label.Flag!))
        {
            var swarm = context.Client.Get<EngineSwarm>("/swarm");
            context.Client.Post(
                $"/swarm/update?version={swarm.Version?.Index}",
                SpecEdit.Change(swarm.Answer.At("Spec").ToNode(), EngineJson.Default.Spec, spec => Restore(spec, before)));
            throw new CliException($"the floating address {failed.Problem}. "
                + (isNew ? "The swarm was created without it." : "The swarm has its earlier addresses again."));
        }

        throw new CliException($"the floating address {failed.Problem}");
    }

    private static void Restore(Spec spec, string addresses)
    {
        spec.Labels?.Remove(KnownLabels.FloatingAddress.Name);
        if (addresses.Length > 0)
        {
            (spec.Labels ??= new Dictionary<string, string>())[KnownLabels.FloatingAddress.Name] = addresses;
        }
    }

    private static int Drain(Invocation invocation, Func<Invocation, int> update)
    {
        var (context, exitCode) = (invocation.Context, update(invocation));
        if (invocation.Flags.Text("availability").Equals("drain", StringComparison.OrdinalIgnoreCase) && !invocation.Flags.IsSet("detach"))
        {
            var (start, node, held) = (context.Time.GetTimestamp(), invocation.Args[0], "");
            Convergence.Wait(context, () => context.Time.GetElapsedTime(start) > s_drainPatience
                || (held = context.Client.Get<EngineNode>($"/nodes/{Uri.EscapeDataString(node)}").SwarmNet?.FloatingAddresses ?? "") == "");
            if (held.Length > 0)
            {
                context.Error.WriteLine($"warning: {node} still holds {held}, because no other node is fitter: see `swarm why`");
            }
        }

        return exitCode;
    }

    private static int Examine(Invocation invocation, Func<Invocation, int> doctor)
    {
        try
        {
            WriteHolders(invocation, invocation.Flags.Text("format") == "json" ? [] : List(invocation.Context));
        }
        catch (Exception e) when (e is EngineException or EngineUnreachableException)
        {
            // This is a worker, a daemon without the route, or a swarm without a leader. The examination says what is wrong.
        }

        return doctor(invocation);
    }
}
