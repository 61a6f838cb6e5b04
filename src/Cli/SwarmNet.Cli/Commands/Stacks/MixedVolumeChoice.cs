using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The user's choice to go on with the volumes of a restore that was given up.</summary>
internal static class MixedVolumeChoice
{
    public static void AddFlag(FlagSet flags) =>
        flags.Bool(MixedVolumes.Flag, "", "Start on the volumes as they are, although a restore that was given up has replaced some");

    public static bool IsGiven(Invocation invocation) => invocation.Flags.IsGiven(MixedVolumes.Flag);

    /// <summary>Tells the leader of the choice, if it is given and needed. Call it when the plan has no errors.</summary>
    public static void Send(Invocation invocation, string stack)
    {
        var client = invocation.Context.Client;
        if (!IsGiven(invocation) || client.HasDockerLeader)
        {
            return;
        }

        if (client.Call(BackupCalls.FindRestore, stack).MixedVolumes is { } mixed)
        {
            client.Call(BackupCalls.EndRestore, new(stack, AcceptMixedVolumes: true));
            invocation.Error.WriteLine($"warning: going on, although stack {stack} {mixed.Describe()}");
        }
    }
}
