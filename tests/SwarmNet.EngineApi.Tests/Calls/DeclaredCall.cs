using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features;

namespace SwarmNet.EngineApi.Tests.Calls;

/// <summary>A declaration, with the field that holds it.</summary>
internal sealed record DeclaredCall(FieldInfo Field)
{
    public static List<DeclaredCall> All { get; } =
    [
        .. from assembly in new[] { typeof(Call).Assembly, typeof(FeatureJson).Assembly, typeof(FeatureList).Assembly }
           from type in assembly.GetTypes()
           from one in type.GetFields(BindingFlags.Public | BindingFlags.Static)
           where one.FieldType.IsAssignableTo(typeof(Call))
           orderby type.Name, one.MetadataToken
           select new DeclaredCall(one),
    ];

    public Call Call => (Call)Field.GetValue(null)!;

    /// <summary>Such as <c>Deployment</c> for <c>DeploymentCalls</c>.</summary>
    public string Group => Field.DeclaringType!.Name[..^"Calls".Length];

    public Type Target => Field.FieldType.GenericTypeArguments[0];

    public Type Body => Field.FieldType.GenericTypeArguments[1];

    /// <summary>The type of the answer, or of each of its events.</summary>
    public Type Answer => IsStream ? Field.FieldType.GenericTypeArguments[2].GenericTypeArguments[0] : Field.FieldType.GenericTypeArguments[2];

    public bool IsStream => Field.FieldType.GenericTypeArguments[2] is { IsGenericType: true } type
        && type.GetGenericTypeDefinition() == typeof(Events<>);

    public IList<JsonPropertyInfo> Parameters => Target == typeof(string) || Target == typeof(None) ? [] : Call.Json.TypeOf(Target).Properties;

    public List<string> PathValues => [.. Call.Pattern.Split('/').Where(part => part.StartsWith('{')).Select(part => part.Trim('{', '}', '*'))];

    public static bool IsJson(Type type) => type != typeof(None) && type != typeof(Stream);

    /// <summary>The call of a request, also of one that a manager passes on; null for a route of Docker's.</summary>
    public static DeclaredCall? Find(string method, string target, out Dictionary<string, string> values)
    {
        var path = EngineApi.Access.RouteTable.AtNode(target.Split('?')[0].Split('/', StringSplitOptions.RemoveEmptyEntries));
        values = [];
        foreach (var declared in All)
        {
            if (new ApiRoute(declared.Call, _ => Task.CompletedTask).TryMatch(method, path, out values))
            {
                return declared;
            }
        }

        return null;
    }

    public override string ToString() => $"{Call.Method} {Call.Pattern}";
}
