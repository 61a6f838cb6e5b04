using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace SwarmNet.Docs.Tests;

/// <summary>What an assembly declares for other assemblies, and what it refers to, read from its metadata.</summary>
internal sealed class CompiledAssembly
{
    private readonly MetadataReader _metadata;
    private readonly SignatureText _text;
    private readonly Dictionary<string, DeclaredType> _types = [];

    internal CompiledAssembly(byte[] image)
    {
        using var file = new PEReader(new MemoryStream(image));
        _metadata = file.GetMetadataReader();
        _text = new SignatureText(_metadata);
        Name = _metadata.GetString(_metadata.GetAssemblyDefinition().Name);
        Friends = [.. AttributeArguments(_metadata.GetAssemblyDefinition().GetCustomAttributes(), "InternalsVisibleToAttribute")];
        Dependencies = [.. _metadata.AssemblyReferences.Select(handle => _metadata.GetString(_metadata.GetAssemblyReference(handle).Name))];
        Forwarded = [.. _metadata.ExportedTypes.Select(_text.Forwarded)];
        foreach (var handle in _metadata.TypeDefinitions)
        {
            _types[_text.Type(handle)] = Declare(_text.Type(handle), _metadata.GetTypeDefinition(handle));
        }

        // The members of its own generic types are references too.
        var members = _metadata.MemberReferences.Select(_metadata.GetMemberReference)
            .Where(member => !_types.ContainsKey(_text.OpenType(member.Parent)))
            .Select(member => _text.Member(_text.OpenType(member.Parent), member.Name, member.Signature));
        References = [.. _metadata.TypeReferences.Select(handle => _text.Type(handle)), .. members];
    }

    /// <summary>Who may use a declaration, from the fewest to all.</summary>
    internal enum Reach
    {
        Private,
        Friends,
        Everyone,
    }

    internal string Name { get; }

    /// <summary>The assemblies that <c>InternalsVisibleTo</c> names.</summary>
    internal IReadOnlyList<string> Friends { get; }

    internal IReadOnlyList<string> Dependencies { get; }

    /// <summary>The types and members of other assemblies that it names, spelt as their <see cref="Declaration.Key"/>.</summary>
    internal HashSet<string> References { get; }

    /// <summary>The types that have moved to one of its dependencies.</summary>
    internal HashSet<string> Forwarded { get; }

    internal IReadOnlyDictionary<string, DeclaredType> Types => _types;

    internal static CompiledAssembly Read(string path) => new(File.ReadAllBytes(path));

    private static Reach Narrower(Reach one, Reach other) => one < other ? one : other;

    private static Reach ReachOf(MethodAttributes access) => access switch
    {
        MethodAttributes.Public or MethodAttributes.Family or MethodAttributes.FamORAssem => Reach.Everyone,
        MethodAttributes.Assembly or MethodAttributes.FamANDAssem => Reach.Friends,
        _ => Reach.Private,
    };

    /// <summary>What any caller may use, a derived type may use too. So making a protected member public only adds a fact.</summary>
    private static Declaration Member(string key, string fact, MethodAttributes access, Reach typeReach)
    {
        var reach = Narrower(typeReach, ReachOf(access));
        if (access is MethodAttributes.Family or MethodAttributes.FamANDAssem)
        {
            return new(key, reach, [$"protected {fact}"]);
        }

        // Only a friend may call a protected internal member without deriving from its type.
        return new(key, access == MethodAttributes.FamORAssem ? Narrower(reach, Reach.Friends) : reach, [fact])
        {
            Implied = [$"protected {fact}"],
        };
    }

    private DeclaredType Declare(string name, TypeDefinition type)
    {
        var reach = ReachOf(type);
        var methods = type.GetMethods().Select(_metadata.GetMethodDefinition).ToList();
        var fields = type.GetFields().Select(_metadata.GetFieldDefinition).ToList();
        var parents = type.GetInterfaceImplementations().Select(handle => _metadata.GetInterfaceImplementation(handle).Interface)
            .Prepend(type.BaseType).Where(parent => !parent.IsNil).ToList();
        string[] facts =
        [
            $"{KindOf(type)} {name}{Constraints(type.GetGenericParameters())}",
            .. parents.Select(_text.Type).Where(parent => parent is not ("System.Object" or "System.ValueType" or "System.Enum"))
                .Select(parent => $"{name} is {parent}"),
            .. KindOf(type) == "enum" ? fields.Select(field => EnumFact(name, field)) : [],
        ];
        List<Declaration> declarations =
        [
            new(name, reach, facts),
            .. fields.Select(field => Declare(name, field, reach)),
            .. methods.Select(method => Declare(name, type, method, reach)),
        ];

        // An override has no reference to what it overrides. The runtime matches them, and refuses one with narrower access.
        var virtuals = methods.FindAll(method => method.Attributes.HasFlag(MethodAttributes.Virtual));
        foreach (var method in virtuals.Where(method => !method.Attributes.HasFlag(MethodAttributes.Final)))
        {
            var access = method.Attributes & MethodAttributes.MemberAccessMask;
            var fact = $"{_text.Member(name, method.Name, method.Signature)} can be overridden, with access {access}";
            declarations.Add(new(Declaration.Overriding(name, _metadata.GetString(method.Name)), Narrower(reach, ReachOf(access)), [fact]));
        }

        if (!type.Attributes.HasFlag(TypeAttributes.Sealed))
        {
            var required = virtuals.Count(method => method.Attributes.HasFlag(MethodAttributes.Abstract));
            declarations.Add(new(Declaration.Deriving(name), reach, [$"{name} can be derived from, with {required} abstract methods"]));
        }

        return new([.. parents.Select(_text.OpenType)], [.. virtuals.Select(method => _metadata.GetString(method.Name))], declarations)
        {
            Base = type.BaseType.IsNil ? null : (_text.OpenType(type.BaseType), _text.TypeArguments(type.BaseType)),
        };
    }

    private Declaration Declare(string typeName, FieldDefinition field, Reach typeReach)
    {
        var key = _text.Member(typeName, field.Name, field.Signature);
        var fact = field.Attributes.HasFlag(FieldAttributes.Static) ? $"static {key}" : key;

        // Fields and methods encode their access in the same way.
        return Member(key, fact, (MethodAttributes)(field.Attributes & FieldAttributes.FieldAccessMask), typeReach);
    }

    private Declaration Declare(string typeName, TypeDefinition type, MethodDefinition method, Reach typeReach)
    {
        var key = _text.Member(typeName, method.Name, method.Signature);
        var modifier = method.Attributes.HasFlag(MethodAttributes.Static) ? "static " : "";
        var fact = $"{modifier}{key}{Constraints(method.GetGenericParameters())}";
        var declaration = Member(key, fact, method.Attributes & MethodAttributes.MemberAccessMask, typeReach);
        var isForDerivedTypes = type.Attributes.HasFlag(TypeAttributes.Abstract) && _metadata.StringComparer.Equals(method.Name, ".ctor");
        return isForDerivedTypes ? declaration with { Facts = [$"protected {fact}"] } : declaration;
    }

    private Reach ReachOf(TypeDefinition type)
    {
        var own = (type.Attributes & TypeAttributes.VisibilityMask) switch
        {
            TypeAttributes.NotPublic or TypeAttributes.NestedAssembly or TypeAttributes.NestedFamANDAssem => Reach.Friends,
            TypeAttributes.NestedPrivate => Reach.Private,
            _ => Reach.Everyone,
        };
        return type.IsNested ? Narrower(own, ReachOf(_metadata.GetTypeDefinition(type.GetDeclaringType()))) : own;
    }

    private string KindOf(TypeDefinition type) => (type.BaseType.IsNil ? null : _text.Type(type.BaseType)) switch
    {
        null => "interface",
        "System.Enum" => "enum",
        "System.ValueType" when Attributes(type.GetCustomAttributes(), "IsByRefLikeAttribute").Any() => "ref struct",
        "System.ValueType" => "struct",
        _ => "class",
    };

    /// <summary>The compiler copies an enum's values into its users, so they depend on all of them.</summary>
    private string EnumFact(string typeName, FieldDefinition field)
    {
        if (field.GetDefaultValue().IsNil)
        {
            return _text.Member(typeName, field.Name, field.Signature);
        }

        var constant = _metadata.GetConstant(field.GetDefaultValue());
        return $"{typeName}.{_metadata.GetString(field.Name)} = {_metadata.GetBlobReader(constant.Value).ReadConstant(constant.TypeCode)}";
    }

    private string Constraints(GenericParameterHandleCollection parameters) => string.Concat(
        from parameter in parameters.Select(_metadata.GetGenericParameter)
        let types = parameter.GetConstraints().Select(handle => _text.Type(_metadata.GetGenericParameterConstraint(handle).Type))
        let all = parameter.Attributes == GenericParameterAttributes.None ? types : types.Prepend(parameter.Attributes.ToString())
        where all.Any()
        select $" where #{parameter.Index}: {string.Join(", ", all)}");

    private IEnumerable<CustomAttribute> Attributes(CustomAttributeHandleCollection handles, string name) =>
        from attribute in handles.Select(_metadata.GetCustomAttribute)
        where attribute.Constructor.Kind == HandleKind.MemberReference
        let type = _metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent
        where _text.Type(type) == $"System.Runtime.CompilerServices.{name}"
        select attribute;

    private IEnumerable<string> AttributeArguments(CustomAttributeHandleCollection handles, string name)
    {
        foreach (var attribute in Attributes(handles, name))
        {
            var value = _metadata.GetBlobReader(attribute.Value);
            value.Offset = sizeof(ushort); // The prolog.
            yield return value.ReadSerializedString()!;
        }
    }

    /// <param name="Parents">Its base type and its interfaces.</param>
    /// <param name="Virtuals">The names of its virtual methods, among which are its overrides.</param>
    /// <param name="Declarations">First the type itself, then its members and the ways to derive from it.</param>
    internal sealed record DeclaredType(
        IReadOnlyList<string> Parents, IReadOnlyList<string> Virtuals, IReadOnlyList<Declaration> Declarations)
    {
        internal (string Name, IReadOnlyList<string> TypeArguments)? Base { get; init; }
    }

    /// <param name="Key">How a use names it.</param>
    /// <param name="Reach">Who may use it.</param>
    /// <param name="Facts">What must stay true for an assembly that uses it.</param>
    internal sealed record Declaration(string Key, Reach Reach, IReadOnlyList<string> Facts)
    {
        /// <summary>Weaker facts that follow from <see cref="Facts"/>.</summary>
        internal IReadOnlyList<string> Implied { get; init; } = [];

        internal static string Deriving(string type) => $"derive from {type}";

        internal static string Overriding(string type, string method) => $"override {type}.{method}";
    }
}
