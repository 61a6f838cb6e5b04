using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace SwarmNet.EngineApi.Tests.Calls;

/// <summary>The summaries of types and members, as Markdown.</summary>
internal static class DocComments
{
    private static readonly ConcurrentDictionary<Assembly, Dictionary<string, XElement>> s_files = new();

    /// <summary>Empty for a member without one. A record's parameter has its own in that place.</summary>
    public static string Of(MemberInfo member)
    {
        var type = member as Type ?? member.DeclaringType!;
        var name = (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName;
        return Of(type.Assembly, member switch { Type => $"T:{name}", FieldInfo => $"F:{name}.{member.Name}", _ => $"P:{name}.{member.Name}" });
    }

    private static string Of(Assembly assembly, string id)
    {
        var comment = s_files.GetOrAdd(assembly, Read).GetValueOrDefault(id);
        return comment?.Element("inheritdoc")?.Attribute("cref") is { } other ? Of(assembly, other.Value)
            : Regex.Replace(string.Concat(comment?.Element("summary")?.Nodes().Select(TextOf) ?? []), @"\s+", " ").Trim();
    }

    private static Dictionary<string, XElement> Read(Assembly assembly) => XDocument.Load(Path.ChangeExtension(assembly.Location, "xml"))
        .Descendants("member").DistinctBy(NameOf).ToDictionary(NameOf);

    private static string NameOf(XElement member) => member.Attribute("name")!.Value;

    private static string TextOf(XNode node) => node switch
    {
        XElement { FirstAttribute: { } reference } => $"`{reference.Value.Split('.')[^1].Split('`')[0]}`",
        XElement code => $"`{code.Value}`",
        _ => ((XText)node).Value,
    };
}
