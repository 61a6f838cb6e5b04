using System.Text.RegularExpressions;
using static SwarmNet.Docs.Tests.CompiledAssembly;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// Describes the API that assemblies use of each other, with one line for each fact that must hold when they are loaded:
/// <c>USER -> OWNER: FACT</c>.
/// </summary>
internal static class SharedInternals
{
    /// <summary>The lines of assemblies that were built together, for either the internal API or the public one.</summary>
    internal static HashSet<string> UsedAmong(IReadOnlyList<CompiledAssembly> assemblies, Reach reach = Reach.Friends) =>
    [
        .. from user in assemblies
           let keys = Derivations(user, assemblies).Concat(user.References).ToHashSet()
           from owner in assemblies
           where user.Dependencies.Contains(owner.Name)
           from declaration in Declarations(owner)
           where declaration.Reach == reach && CanUse(user.Name, owner, declaration) && keys.Contains(declaration.Key)
           from fact in declaration.Facts
           select $"{user.Name} -> {owner.Name}: {fact}",
    ];

    /// <summary>The lines that these assemblies do not keep.</summary>
    internal static List<string> BrokenBy(IReadOnlyList<CompiledAssembly> assemblies, IEnumerable<string> lines)
    {
        List<string> broken = [];
        foreach (var pair in lines.GroupBy(line => line.Split(": ", 2)[0]))
        {
            var names = pair.Key.Split(" -> ");
            var offered = assemblies.Where(owner => owner.Name == names[1]).SelectMany(owner => FactsOffered(owner, names[0], assemblies));
            broken.AddRange(pair.Except(offered.Select(fact => $"{pair.Key}: {fact}")));
        }

        return broken;
    }

    private static IEnumerable<string> FactsOffered(CompiledAssembly owner, string user, IReadOnlyList<CompiledAssembly> assemblies) =>
        from assembly in assemblies
        from type in assembly.Types
        where assembly == owner || owner.Forwarded.Contains(type.Key)
        where CanUse(user, assembly, type.Value.Declarations[0])
        from fact in FactsOf(type.Key, assembly, user)
        select fact;

    /// <summary>The runtime also finds a method or an interface that has moved to a base class, but no constructor and no field.</summary>
    private static IEnumerable<string> FactsOf(string name, CompiledAssembly owner, string user)
    {
        var type = owner.Types[name];
        var own = type.Declarations.Where(one => CanUse(user, owner, one)).SelectMany(one => one.Facts.Concat(one.Implied));
        if (type.Base is not var (parent, arguments) || !owner.Types.ContainsKey(parent))
        {
            return own;
        }

        var inheritable = new Regex($@"(?<=^(protected )?(static )?){Regex.Escape(parent)}(?= is |\.[\w`]+\()");
        var inherited = FactsOf(parent, owner, user).Where(fact => inheritable.IsMatch(fact))
            .Select(fact => inheritable.Replace(fact, name))
            .Select(fact => Regex.Replace(fact, @"(?<!!)!(\d+)", one => arguments[int.Parse(one.Groups[1].Value)]));
        return own.Concat(inherited);
    }

    private static bool CanUse(string user, CompiledAssembly owner, Declaration declaration) =>
        declaration.Reach == Reach.Everyone || (declaration.Reach == Reach.Friends && owner.Friends.Contains(user));

    private static IEnumerable<Declaration> Declarations(CompiledAssembly owner) =>
        owner.Types.Values.SelectMany(type => type.Declarations);

    /// <summary>The keys of what an assembly's types derive from, implement and override.</summary>
    private static IEnumerable<string> Derivations(CompiledAssembly user, IReadOnlyList<CompiledAssembly> assemblies) =>
        from type in user.Types.Values
        from ancestor in Ancestors(type, assemblies)
        from key in type.Virtuals.Select(method => Declaration.Overriding(ancestor, method)).Append(Declaration.Deriving(ancestor))
        select key;

    private static IEnumerable<string> Ancestors(DeclaredType type, IReadOnlyList<CompiledAssembly> assemblies) =>
        from name in type.Parents
        from parent in assemblies.Select(assembly => assembly.Types.GetValueOrDefault(name)).OfType<DeclaredType>()
        from ancestor in Ancestors(parent, assemblies).Prepend(name)
        select ancestor;
}
