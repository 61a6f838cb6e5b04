using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>What commands ask about a step of a plan.</summary>
internal static class PlanStepMembers
{
    extension(PlanStep step)
    {
        public bool IsService => step.Kind == "service";

        public bool IsCreation => step.Action == "create";

        public bool IsUpdate => step.Action == "update";

        public bool IsRemoval => step.Action == "remove";

        public bool IsRecreation => step.Action == "recreate";

        public bool IsUnchanged => step.Action == "none";

        public bool IsRefused => step.Error.Length > 0;

        /// <summary>The line that reports the step.</summary>
        public string Description => step.Action switch
        {
            "create" => $"Creating {step.Kind} {step.Name}",
            "remove" => $"Removing {step.Kind} {step.Name}",
            "none" => $"Service {step.Name} is up to date",
            _ => $"Updating {step.Kind} {step.Name} (id: {step.Id})",
        };

        /// <summary>Whether a field changes whose path begins with <paramref name="prefix"/>.</summary>
        public bool ChangesField(string prefix) => step.Changes.Exists(change => change.Field.StartsWith(prefix, StringComparison.Ordinal));
    }
}
