using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Follows the restore that the leader is finishing for a stack.</summary>
internal sealed class RestoreWatch(CliContext context, string stack)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    /// <summary>The stack's latest restore.</summary>
    public RestoreStatus Ask()
    {
        try
        {
            RestoreStatus answer = null!;
            Failures.Retry(context, () => answer = context.Client.Call(BackupCalls.FindRestore, stack));
            return answer;
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            throw Failures.With(error, $"A leader may still finish the restore: see `swarm why` and `swarm stack history {stack}`.");
        }
    }

    /// <summary>Returns when the restore has ended, or is stuck.</summary>
    public RestoreStatus Await(string id)
    {
        context.Out.WriteLine("The leader finishes the restore from here, also without this command");
        for (var shown = ""; ; Thread.Sleep(s_interval))
        {
            context.Flush();
            var status = Ask();
            if (status.ID != id)
            {
                throw new CliException($"this is no longer the latest restore on record: see `swarm stack history {stack}`");
            }

            if (status.State is not (RestoreState.Replacing or RestoreState.Starting))
            {
                return status;
            }

            if (status.Failure.Length > 0 && status.Failure != shown)
            {
                context.Error.WriteLine($"The leader tries again, because {shown = status.Failure}");
            }
        }
    }

    /// <summary>Runs a removal of all services, which gives an unfinished restore up.</summary>
    public void GiveUpWith(Action remove)
    {
        var wasOpen = !context.Client.HasDockerLeader
            && context.Client.Call(BackupCalls.FindRestore, stack).State is RestoreState.Replacing or RestoreState.Stuck;
        remove();
        if (wasOpen)
        {
            var status = context.Client.Call(BackupCalls.EndRestore, new(stack));
            if (status.MixedVolumes is { } mixed)
            {
                context.Error.WriteLine($"warning: stack {stack} {mixed.Describe()}: {MixedVolumes.Choices}");
                return;
            }

            var replaced = status.Volumes.Where(volume => volume.Replaced is not null).Select(volume => volume.Name).DefaultIfEmpty("none");
            context.Error.WriteLine($"warning: a restore of {stack} was given up, so its volumes may be of two times: restore again "
                + $"before you start it. Any may have changed, and these are known to be replaced: {string.Join(", ", replaced)}");
        }
    }
}
