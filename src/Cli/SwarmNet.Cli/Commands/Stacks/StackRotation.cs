using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The part of <c>secret update</c> or <c>config update</c> that is a deployment of one stack.</summary>
internal sealed class StackRotation(Invocation invocation, string stack, List<EngineService> users, ListedDeployment latest, StackTurn turn)
{
    private const int MaxAttempts = 10;

    public string Stack => stack;

    /// <summary>The services that get the new version from the deployment, and not when it is stored.</summary>
    public IEnumerable<string> ServiceIds => users.Select(user => user.ID);

    /// <summary>One for each stack with a history that uses the file. Other services move as soon as the version is stored.</summary>
    public static List<StackRotation> For(Invocation invocation, string kind, string name)
    {
        var client = invocation.Context.Client;
        if (invocation.Context.IsDocker)
        {
            return [];
        }

        var stacks = client.GetAll<EngineService>("/services")
            .Where(service => StackOf(service).Length > 0 && VersionsIn(service, kind, name).Any())
            .GroupBy(StackOf).OrderBy(users => users.Key, StringComparer.Ordinal).ToList();
        List<StackRotation> rotations = [];
        foreach (var users in stacks)
        {
            if (StackTurn.TryTake(invocation, users.Key) is { } turn
                && client.Call(DeploymentCalls.List, users.Key) is [.., { Outcome: not "removed" } latest])
            {
                rotations.Add(new(invocation, users.Key, [.. users], latest, turn));
            }
        }

        return rotations;
    }

    /// <summary>Whether a service lacks this version, or an earlier rotation to it is unfinished.</summary>
    public bool IsDue(string kind, string name, string id) => (latest.Rotates == $"{kind} {name}" && latest.Outcome != "succeeded")
        || users.Exists(user => VersionsIn(user, kind, name).Any(version => version != id));

    /// <summary>Waits for a running migration, and for a rollout unless the command detaches.</summary>
    public void AwaitTurn() => turn.Await([.. users.Select(user => user.Name)], !invocation.Flags.IsSet("detach"), timeout: null);

    /// <summary>Hands the rotation to the leader, which goes on with it if this client leaves.</summary>
    public CommitAnswer Commit(string id)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return turn.Commit(new DeployRequest { Rotate = id });
            }
            catch (EngineException error) when (error.Code == ErrorCode.PlanOutdated && attempt < MaxAttempts)
            {
                AwaitTurn();
            }
        }
    }

    private static string StackOf(EngineService service) =>
        service.Spec?.Labels is { } labels && labels.TryGetValue(StackLabels.Namespace, out var stack) ? stack : "";

    private static IEnumerable<string> VersionsIn(EngineService service, string kind, string name)
    {
        var container = service.Spec?.TaskTemplate?.ContainerSpec;
        return kind == "secret"
            ? (container?.Secrets ?? []).Where(secret => secret.SecretName == name).Select(secret => secret.SecretID)
            : (container?.Configs ?? []).Where(config => config.ConfigName == name).Select(config => config.ConfigID);
    }
}
