using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Invitations;

namespace SwarmNet.Cli.Features.Invitations;

/// <summary><c>swarm join-token</c> with limits makes a further token, which <c>swarm invitation</c> lists and revokes.</summary>
internal sealed class InvitationsFeature : CliFeature
{
    /// <inheritdoc/>
    protected override Command Amend(string path, Command command) => path switch
    {
        "" => command.With(InvitationCommands.Group),
        "join-token" => command with
        {
            Flags = command.Flags + Limits,
            Example = command.Example + "\n{0} join-token --label zone=a --expires 1h --uses 3 worker",
            Run = invocation => invocation.Flags.ChangedAny("expires", "label", "uses") ? Invite(invocation) : command.Run!(invocation),
        },
        _ => command,
    };

    private static void Limits(FlagSet flags)
    {
        flags.Add("expires", "", FlagKind.Duration, "duration", "Create an invitation with this lifetime");
        flags.Add("label", "", FlagKind.List, "list", "Create an invitation whose nodes get this label (\"key=value\")");
        flags.Add("uses", "", FlagKind.Int64, "int", "Create an invitation with this number of uses");
    }

    private static int Invite(Invocation invocation)
    {
        var (flags, client, role) = (invocation.Flags, invocation.Context.Client, invocation.Args[0]);
        if (role is not ("worker" or "manager"))
        {
            throw new CliException($"unknown role {role}");
        }

        if (flags.IsSet("rotate"))
        {
            throw new CliException("--rotate replaces the swarm's own token, which has no --label, --expires or --uses: rotate first, then make the further one");
        }

        // Before the token is made, which cannot be asked for again. A node that is no manager hears so from that request.
        var swarm = flags.IsSet("quiet") ? null : client.Get<EngineInfo>("/info").Swarm;
        var address = swarm?.ControlAvailable == true ? client.Get<EngineNode>($"/nodes/{swarm.NodeID}").ManagerAddress : "";
        var made = client.Call(InvitationCalls.Create, role, new NewInvitation
        {
            Labels = new(KeyValue.ToDictionary(flags.List("label"))),
            Lifetime = flags.Changed("expires") ? flags.Duration("expires").Ticks * TimeSpan.NanosecondsPerTick : null,
            Uses = flags.Changed("uses") ? flags.Int("uses") : null,
        });
        LabelFlag.WarnOfNodeLabels(invocation, flags.List("label"));
        invocation.Out.WriteLine(flags.IsSet("quiet")
            ? made.Token
            : $"{SwarmCommands.JoinCommand(invocation, role, made.Token, address)}\n"
                + $"This token is shown only once. '{invocation.Context.ProgramName} invitation rm {made.ID}' revokes it.");
        return 0;
    }
}
