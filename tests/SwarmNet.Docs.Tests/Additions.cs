using System.Reflection;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Docs.Tests;

/// <summary>Recognizes what SwarmKit lacks: our labels, our fields and messages of the protocol, and the features' formats.</summary>
internal static class Additions
{
    /// <summary>Our fields in SwarmKit's messages have numbers from here on, so that they stay clear of its future ones.</summary>
    private const int FirstOwnField = 100;

    private const string AnyLabel = $"{LabelRegistry.Prefix}*";
    private const string SwarmKitPackage = "docker.swarmkit.v1";

    private static readonly Dictionary<MemberInfo, string> s_protocol = OfProtocol();

    /// <summary>Our metrics have the prefix of labels too.</summary>
    private static readonly string[] s_metrics = File.ReadAllLines(Path.Combine(Package.Repository, "packaging", "metrics.txt"));

    /// <summary>The additions that a string literal, a type or a member names.</summary>
    internal static IEnumerable<string> NamedBy(object mention) => mention switch
    {
        string text => LabelsIn(text),
        _ => NameOf(mention) is { } name ? [name] : [],
    };

    private static string? NameOf(object mention) => mention switch
    {
        Type type => OfType(type),
        MethodInfo method when method.DeclaringType == typeof(KnownLabels) || method.DeclaringType == typeof(LabelRegistry) =>
            method.ReturnType.IsAssignableTo(typeof(LabelDefinition)) && method.GetParameters().Length == 0
                ? ((LabelDefinition)method.Invoke(null, null)!).Name
                : AnyLabel,
        MemberInfo member => s_protocol.GetValueOrDefault(member) ?? OfType(member.DeclaringType),
        _ => null,
    };

    private static IEnumerable<string> LabelsIn(string text) =>
        from match in Regex.Matches(text, @"(?<![\w./-])swarmnet\.([a-z][a-z.-]*[a-z]|$)")
        where LabelRegistry.Find(match.Value) is not null || !IsMetric(match.Value)
        select match.Value == LabelRegistry.Prefix ? AnyLabel : match.Value;

    private static bool IsMetric(string name) =>
        name != LabelRegistry.Prefix && s_metrics.Any(line => line.StartsWith(name.Replace('.', '_'), StringComparison.Ordinal));

    private static string? OfType(Type? type)
    {
        if (type is null)
        {
            return null;
        }

        return type.Namespace?.Split('.') is ["SwarmNet", "Features", ..]
            ? CompiledCode.Outermost(type).Name
            : s_protocol.GetValueOrDefault(type) ?? OfType(type.DeclaringType);
    }

    private static Dictionary<MemberInfo, string> OfProtocol()
    {
        var types = typeof(Node).Assembly.GetExportedTypes();
        var descriptors = types.ToLookup(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null));
        var files = descriptors.Select(group => group.Key).OfType<FileDescriptor>().ToList();
        var swarmKit = OfSwarmKit(files);
        Dictionary<MemberInfo, string> additions = [];
        foreach (var service in files.Where(file => file.Package != SwarmKitPackage).SelectMany(file => file.Services))
        {
            additions[descriptors[service].Single()] = service.File.Name;
        }

        var declared = files.SelectMany(file => file.MessageTypes.Select(message => (Descriptor: (IDescriptor)message, message.ClrType))
            .Concat(file.EnumTypes.Select(values => ((IDescriptor)values, values.ClrType))));
        foreach (var (descriptor, type) in declared.Where(entry => !swarmKit.Contains(entry.Item1)))
        {
            // A file that is wholly ours counts as one addition.
            additions[type] = swarmKit.Any(other => other.File == descriptor.File) ? descriptor.Name : descriptor.File.Name;
        }

        var fields = swarmKit.OfType<MessageDescriptor>().SelectMany(message => message.Fields.InDeclarationOrder());
        foreach (var field in fields.Where(field => field.FieldNumber >= FirstOwnField))
        {
            string[] accessors = ["get_", "set_", "get_Has", "Clear"];
            foreach (var accessor in accessors.Select(prefix => field.ContainingType.ClrType.GetMethod(prefix + field.PropertyName)))
            {
                if (accessor is not null)
                {
                    additions[accessor] = $"{field.ContainingType.Name}.{field.Name}";
                }
            }
        }

        return additions;
    }

    /// <summary>The messages and enums to which SwarmKit's own fields lead from its services, its log entries and its snapshots.</summary>
    private static HashSet<IDescriptor> OfSwarmKit(List<FileDescriptor> files)
    {
        var methods = files.Where(file => file.Package == SwarmKitPackage).SelectMany(file => file.Services).SelectMany(one => one.Methods);
        var calls = methods.SelectMany(method => new[] { method.InputType, method.OutputType });
        Queue<IDescriptor> next = new([InternalRaftRequest.Descriptor, StoreSnapshot.Descriptor, .. calls]);
        HashSet<IDescriptor> found = [];
        while (next.TryDequeue(out var descriptor))
        {
            if (!found.Add(descriptor) || descriptor is not MessageDescriptor message)
            {
                continue;
            }

            foreach (var field in message.Fields.InDeclarationOrder().Where(field => field.FieldNumber < FirstOwnField))
            {
                if (field.FieldType is FieldType.Message or FieldType.Enum)
                {
                    next.Enqueue(field.FieldType == FieldType.Message ? field.MessageType : field.EnumType);
                }
            }
        }

        return found;
    }
}
