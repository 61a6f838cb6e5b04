using SwarmNet.Features.Deployments;

namespace SwarmNet.Features.StackBackups;

/// <summary>The networks, secrets and configs that a restore must leave as they are. Pure.</summary>
internal static class SharedObjects
{
    /// <summary>Whether the object exists, and is not this stack's alone.</summary>
    public static bool IsShared(StackState stack, string kind, string name)
    {
        var view = stack.View;
        var stored = kind switch
        {
            "network" => view.Networks.FindByName(name)?.Spec.Annotations,
            "secret" => view.Secrets.FindByName(name)?.Spec.Annotations,
            _ => view.Configs.FindByName(name)?.Spec.Annotations,
        };
        return stored is not null && (stored.Labels.GetValueOrDefault(StoreView.StackLabel) != stack.Name
            || view.Services.All.Any(service => StackState.NameOf(service.Spec) != stack.Name && Uses(service.Spec)));

        bool Uses(ServiceSpec spec) => kind switch
        {
            "network" => NetworkRules.Attachments(spec).Any(one => one.Target == view.Networks.FindByName(name)!.Id),
            "secret" => spec.Task.Container?.Secrets.Any(one => one.SecretName == name) == true,
            _ => spec.Task.Container?.Configs.Any(one => one.ConfigName == name) == true,
        };
    }
}
