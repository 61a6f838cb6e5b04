using Docker.DotNet.Models;
using SwarmNet.Compose;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What a project adds to the planning of its stack. <see cref="StackPlanner"/> calls the methods in this order.</summary>
internal interface IProjectRules
{
    /// <summary>Whether a network whose options have changed is removed and created again.</summary>
    bool RecreatesNetworks { get; }

    /// <summary>Writes the project's files and volumes into the specifications, whose images are pinned.</summary>
    IDelivery Draft(StackSpec stack, Action<string> note);

    /// <summary>Applies the command's flags, once the specifications have what the running stack keeps.</summary>
    void Amend(StackSpec stack);

    /// <summary>The services that are removed and created again, because they hand a port over to another.</summary>
    IEnumerable<string> PortDonors(StackSpec stack, Dictionary<string, ServiceSpec> running, IEnumerable<string> keptOrphans);

    /// <summary>Notes the services that restart with those that a plan updates. True if there are any.</summary>
    bool RestartDependants(StackPlan plan);
}

/// <summary>What the services of a project need beside their specifications.</summary>
internal interface IDelivery
{
    bool CopiesVolumes { get; }

    /// <summary>Sends the files and data. No service notices that.</summary>
    void Prepare();

    /// <summary>Copies and renews volumes, and then commits the request. If either fails, the services start again.</summary>
    /// <param name="request">What to commit.</param>
    /// <param name="turn">Commits it.</param>
    /// <param name="networkUsers">The services on the networks that the request creates again. They stop first too.</param>
    CommitAnswer Commit(CommitRequest request, StackTurn turn, IEnumerable<string> networkUsers);
}
