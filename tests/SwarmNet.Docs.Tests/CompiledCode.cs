using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace SwarmNet.Docs.Tests;

/// <summary>Reads what compiled members mention: types, other members and string literals.</summary>
internal static class CompiledCode
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Dictionary<short, OpCode> s_opCodes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    internal static IEnumerable<MemberInfo> MembersOf(Type type) =>
        type.GetMembers(Declared).Where(member => member is MethodBase or FieldInfo);

    /// <summary>What each source file of an assembly mentions, in its declarations and in its methods' bodies.</summary>
    internal static ILookup<string, object> MentionsByFile(Assembly assembly, IEnumerable<string> files)
    {
        using var symbols = MetadataReaderProvider.FromPortablePdbStream(File.OpenRead(Path.ChangeExtension(assembly.Location, "pdb")));
        var reader = symbols.GetMetadataReader();
        List<(string File, object Mention)> mentions = [];
        foreach (var types in assembly.GetTypes().GroupBy(Outermost))
        {
            var members = types.SelectMany(MembersOf).Select(member => (Member: member, Lines: SourceLines(reader, member))).ToList();

            // Fields, abstract methods and the compiler's own methods have no source lines.
            var sources = members.SelectMany(member => member.Lines).Select(line => line.File).Distinct().ToList();
            var home = sources.Count == 1 ? sources[0] : sources.Concat(files).FirstOrDefault(file => IsNamedAfter(file, types.Key));
            foreach (var (member, lines) in members)
            {
                foreach (var (offset, mention) in Mentions(member))
                {
                    var file = lines.LastOrDefault(line => line.Offset <= offset, lines.FirstOrDefault()).File;
                    mentions.Add((file ?? home ?? types.Key.FullName!, mention));
                }
            }
        }

        return mentions.ToLookup(entry => entry.File, entry => entry.Mention);
    }

    /// <summary>Each mention with its offset in the method's body. Those of the declaration have the offset 0.</summary>
    internal static IEnumerable<(int Offset, object Mention)> Mentions(MemberInfo member)
    {
        // Which variables become fields of the compiler's types depends on the configuration.
        if (member is FieldInfo && member.DeclaringType!.Name.StartsWith('<'))
        {
            return [];
        }

        if (member is FieldInfo field)
        {
            return [(0, field.IsLiteral && field.GetRawConstantValue() is string text ? text : field.FieldType)];
        }

        var method = (MethodBase)member;
        var signature = method.GetParameters().Select(parameter => parameter.ParameterType).Append((method as MethodInfo)?.ReturnType);
        return signature.OfType<object>().Select(type => (0, type)).Concat(Operands(method));
    }

    internal static bool IsCompilerMade(MethodBase method) => method.Name.StartsWith('<') || method.DeclaringType!.Name.StartsWith('<');

    internal static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    private static bool IsNamedAfter(string file, Type type) => Path.GetFileNameWithoutExtension(file) == type.Name.Split('`')[0];

    private static List<(int Offset, string File)> SourceLines(MetadataReader symbols, MemberInfo member) => member is MethodBase
        ? [.. symbols.GetMethodDebugInformation(MetadataTokens.MethodDefinitionHandle(member.MetadataToken)).GetSequencePoints()
            .Select(point => (point.Offset, symbols.GetString(symbols.GetDocument(point.Document).Name)))]
        : [];

    private static IEnumerable<(int Offset, object Mention)> Operands(MethodBase method)
    {
        var body = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var offset = 0; offset < body.Length;)
        {
            var code = s_opCodes[body[offset] == 0xFE ? (short)(0xFE00 | body[offset + 1]) : body[offset]];
            var operand = offset + code.Size;
            if (code.OperandType == OperandType.InlineString)
            {
                yield return (offset, method.Module.ResolveString(BitConverter.ToInt32(body, operand)));
            }
            else if (code.OperandType is OperandType.InlineField or OperandType.InlineMethod
                or OperandType.InlineType or OperandType.InlineTok)
            {
                yield return (offset, method.Module.ResolveMember(BitConverter.ToInt32(body, operand), typeArguments, methodArguments)!);
            }

            offset = operand + code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(body, operand)),
                _ => 4,
            };
        }
    }
}
