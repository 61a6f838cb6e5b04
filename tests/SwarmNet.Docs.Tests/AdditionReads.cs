using System.CodeDom.Compiler;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// Finds the <see cref="Additions"/> that the code of an assembly knows of. Code knows of what it mentions, and of what the helpers that it
/// calls know of, at any depth. Helpers are static members, methods that return an answer at once, and all members of our other assemblies.
/// </summary>
internal sealed class AdditionReads(Assembly assembly)
{
    private readonly Dictionary<object, (List<string> Additions, List<object> Next)> _steps = [];

    internal SortedSet<string> KnownThrough(IEnumerable<object> mentions)
    {
        SortedSet<string> additions = new(StringComparer.Ordinal);
        HashSet<object> seen = [.. mentions];
        Queue<object> queue = new(seen);
        while (queue.TryDequeue(out var mention))
        {
            if (!_steps.TryGetValue(mention, out var step))
            {
                List<string> names = [.. Additions.NamedBy(mention)];
                step = (names, names.Count == 0 ? [.. Behind(mention)] : []);
                _steps[mention] = step;
            }

            additions.UnionWith(step.Additions);
            foreach (var next in step.Next.Where(seen.Add))
            {
                queue.Enqueue(next);
            }
        }

        return additions;
    }

    private static bool IsOurs(MemberInfo member) => member.Module.Name.StartsWith("SwarmNet.", StringComparison.Ordinal);

    private IEnumerable<object> Behind(object mention) => mention switch
    {
        Type { HasElementType: true } type => [type.GetElementType()!],
        Type type => type.GenericTypeArguments,
        MethodBase method => TypeArguments(method).Concat(IsHelper(method) ? Body(method) : []),
        FieldInfo { IsStatic: true } field when IsOurs(field) => Initializer(field),
        _ => [],
    };

    private static IEnumerable<object> TypeArguments(MethodBase method) =>
        [method.DeclaringType!, .. method.IsGenericMethod ? method.GetGenericArguments() : []];

    private static IEnumerable<object> Body(MethodBase method)
    {
        // The body of an iterator or an async method is in a type of its own.
        var machine = method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType;
        return (machine is null ? [] : CompiledCode.MembersOf(machine)).Append(method).SelectMany(CompiledCode.Mentions)
            .Select(entry => entry.Mention);
    }

    /// <summary>What the static constructor mentions between the assignment of the previous field and that of this one.</summary>
    private static List<object> Initializer(FieldInfo field)
    {
        HashSet<FieldInfo> assigned = [];
        List<object> mentions = [];
        foreach (var mention in field.DeclaringType!.TypeInitializer is { } constructor ? Body(constructor) : [])
        {
            if (field.Equals(mention))
            {
                return mentions;
            }

            if (mention is FieldInfo other && other.DeclaringType == field.DeclaringType && assigned.Add(other))
            {
                mentions.Clear();
            }
            else
            {
                mentions.Add(mention);
            }
        }

        return [];
    }

    private static bool ReturnsAnswer(MethodInfo method)
    {
        var isAwaitable = method.ReturnType.GetMethod("GetAwaiter") is not null;
        return (method.ReturnType != typeof(void) && !isAwaitable) || method.GetParameters().Any(parameter => parameter.IsOut);
    }

    private bool IsHelper(MethodBase method)
    {
        // The generated methods of a message copy and compare all of its fields.
        if (!IsOurs(method) || method.IsDefined(typeof(GeneratedCodeAttribute)))
        {
            return false;
        }

        // Other assemblies have no list, and a lambda is part of its method.
        if (method.Module.Assembly != assembly || CompiledCode.IsCompilerMade(method))
        {
            return true;
        }

        // Whoever only gives an order to an object, such as a write to the store, learns nothing from it. The object's file is listed.
        return method.IsStatic || (method is MethodInfo function && ReturnsAnswer(function));
    }
}
