using System.Text;
using System.Text.Unicode;
using Docker.DotNet.Models;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;
using static SwarmNet.Compose.Export.Values;

namespace SwarmNet.Compose.Export;

/// <summary>From a stack back to a model: the top-level definitions, made as services turn out to need them.</summary>
internal sealed class StackExporter(StackSpec stack)
{
    private readonly Dictionary<(string Section, string Name, string Definition), string> _keys = [];
    private readonly Dictionary<(string Section, string Key), Node> _definitions = [];

    public static Node Export(StackSpec stack)
    {
        var exporter = new StackExporter(stack);

        // The stack's own come first, to get the keys that their names were made of.
        stack.Networks.ToList().ForEach(network => exporter.Network(network.Name));
        stack.Configs.ToList().ForEach(config => exporter.Config(config.Name!));
        var services = Map(stack.Services.Select(service => (exporter.Unscoped(service.Name!), (Node?)ServiceExporter.Export(service, exporter))));
        return Empty.With(("name", Text(stack.Name)), ("services", services)).With(exporter._definitions
            .GroupBy(definition => definition.Key.Section, definition => (definition.Key.Key, (Node?)definition.Value))
            .Select(section => (section.Key, Map(section))));
    }

    public string Unscoped(string name) => name.StartsWith(stack.Name + "_", StringComparison.Ordinal) ? name[(stack.Name.Length + 1)..] : name;

    public bool HasService(string name) => stack.Services.Any(service => service.Name == name);

    public bool Owns(VolumeOptions? volume) => volume?.DriverConfig is not null || volume?.Labels?.Contains(new(StackLabels.Namespace, stack.Name)) == true;

    public string Network(string name) => Define("networks", name, stack.Networks.FirstOrDefault(own => own.Name == name) is not { } network ? null : Empty.With(
        DeployWords.OfNetworks.Select(word => (word.ComposeKey!, Text(word.TextIn(network.Labels))))).With(
        ("driver", Text(network.Driver, unless: "overlay")),
        ("driver_opts", Pairs(network.Options)),
        ("internal", IfTrue(network.Internal)),
        ("attachable", IfTrue(network.Attachable)),
        ("enable_ipv4", network.EnableIPv4 == false ? Switch(false) : null),
        ("enable_ipv6", IfTrue(network.EnableIPv6)),
        ("labels", Pairs(network.Labels, [StackLabels.Namespace, .. DeployWords.OfNetworks.Select(word => word.Name)])),
        ("ipam", Map(
            ("driver", Text(network.IPAM?.Driver, unless: "default")),
            ("options", Pairs(network.IPAM?.Options)),
            ("config", List(network.IPAM?.Config, pool =>
                Map(("subnet", Text(pool.Subnet)), ("ip_range", Text(pool.IPRange)), ("gateway", Text(pool.Gateway)), ("aux_addresses", Pairs(pool.AuxAddress)))))))));

    public string Volume(string name, VolumeOptions? volume) => Define("volumes", name, !Owns(volume) ? null : Empty.With(
        ("driver", Text(volume!.DriverConfig?.Name)), ("driver_opts", Pairs(volume.DriverConfig?.Options)), ("labels", Pairs(volume.Labels, StackLabels.Namespace))));

    public string Secret(string name) => Define("secrets", name, null);

    public string Config(string name) => Define("configs", name, stack.Configs.FirstOrDefault(own => own.Name == name) is not { Data: { } data } config ? null : Empty.With(
        Utf8.IsValid(data) ? ("content", Text(Encoding.UTF8.GetString(data))) : ("x-base64", Text(Convert.ToBase64String(data))),
        ("template_driver", Text(config.Templating?.Name)),
        ("labels", Pairs(config.Labels, StackLabels.Namespace))));

    /// <summary>The key under which services refer to an object; one without a definition is external.</summary>
    private string Define(string section, string name, Node? definition)
    {
        // Only a volume can be described in two ways: each mount has its own description.
        var identity = (section, name, section == "volumes" ? definition?.ToJson()!.ToJsonString() ?? "" : "");
        if (!_keys.TryGetValue(identity, out var key))
        {
            var stem = key = string.Concat(Unscoped(name).Where(MapShape.IsNameCharacter).Take(255).DefaultIfEmpty('_'));
            for (var i = 2; _definitions.ContainsKey((section, key)); i++)
            {
                key = $"{stem}-{i}";
            }

            _keys[identity] = key;
            _definitions[(section, key)] = definition?.With(("name", Text(name, unless: $"{stack.Name}_{key}")))
                ?? Empty.With(("external", Switch(true)), ("name", Text(name, unless: key)));
        }

        return key;
    }
}
