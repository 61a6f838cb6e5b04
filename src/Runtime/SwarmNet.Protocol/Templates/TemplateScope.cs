namespace SwarmNet.Protocol.Templates;

/// <summary>The variables that one block of a template declares, within those of the block around it.</summary>
internal sealed class TemplateScope
{
    private readonly TemplateScope? _outer;
    private Dictionary<string, object?>? _variables;

    /// <summary>For a block within another one; null = for the whole template.</summary>
    public TemplateScope(TemplateScope? outer) => _outer = outer;

    public void Declare(string name, object? value) => (_variables ??= new(StringComparer.Ordinal))[name] = value;

    /// <summary>False when no block has declared it.</summary>
    public bool TryAssign(string name, object? value)
    {
        var holder = HolderOf(name);
        holder?.Declare(name, value);
        return holder is not null;
    }

    /// <inheritdoc cref="TryAssign" />
    public bool TryGet(string name, out object? value)
    {
        value = null;
        return HolderOf(name)?._variables!.TryGetValue(name, out value) ?? false;
    }

    private TemplateScope? HolderOf(string name)
    {
        var scope = this;
        while (scope is not null && scope._variables?.ContainsKey(name) != true)
        {
            scope = scope._outer;
        }

        return scope;
    }
}
