using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Loading;

/// <summary>Which services are part of a project (Compose Specification, "Profiles").</summary>
internal static class Profiles
{
    public static IEnumerable<string> Of(Node service) => service["profiles"]?.Items.Select(item => item.Text!) ?? [];

    public static bool IsActive(Node service, IReadOnlyList<string> profiles) => !Of(service).Any() || profiles.Contains("*") || Of(service).Any(profiles.Contains);

    /// <summary>The model without the other services, and without the secrets and configs of only those, whose files need not exist.</summary>
    public static Node Choose(Node model, IReadOnlyList<string> profiles)
    {
        if (model["services"] is not { } all)
        {
            return model;
        }

        var active = all.Select((_, service) => IsActive(service, profiles) ? service : null);
        var chosen = active.Select((name, service) => service.Kind != NodeKind.Map ? service : service.With(
            ("profiles", null),
            ("depends_on", service["depends_on"]?.Select((other, dependency) =>
                all[other] is not { } left || active[other] is not null ? dependency
                : dependency["required"]?.Text == "false" ? null
                : throw Shape.Error(dependency.KeyAt, $"services.{name}.depends_on", $"\"{other}\" is left out: activate its profile \"{Of(left).First()}\", or say \"required: false\"")))));

        (string, Node?) Needed(string kind)
        {
            IEnumerable<string?> Used(Node services) => services.Entries.Values.SelectMany(service => service[kind]?.Items ?? []).Select(file => file["source"]?.Text);
            var unneeded = Used(all).Except(Used(active)).ToHashSet();
            return (kind, model[kind]?.Select((name, file) => unneeded.Contains(name) ? null : file));
        }

        return model.With(("services", chosen), Needed("secrets"), Needed("configs"));
    }
}
