namespace SwarmNet.Protocol.Templates;

/// <summary>
/// What a template can ask of a value that is more than a null, <see cref="bool"/>, <see cref="long"/>, <see cref="double"/>, <see cref="string"/> or list of strings.
/// Refusals are <see cref="TemplateException"/>s that say what was wrong, without the place.
/// </summary>
public interface ITemplateObject
{
    /// <summary>False where Go has a zero value: in <c>if</c>, <c>with</c>, <c>and</c>.</summary>
    bool IsTrue { get; }

    /// <summary>True for a nil, which equals every zero value.</summary>
    bool IsNil => false;

    /// <summary>Number of items; null for what has none.</summary>
    long? Length => null;

    /// <summary>What <c>range</c> goes over, with indexes or keys; null for what it cannot go over.</summary>
    IEnumerable<(object? Key, object? Value)>? Items => null;

    /// <summary>As Go's %v.</summary>
    string Print();

    /// <summary><c>.Name</c>.</summary>
    object? Field(string name);

    /// <summary><c>index this key</c>.</summary>
    object? Index(object? key) => throw new TemplateException("error calling index: can't index item of type " + TemplateValue.TypeName(this));

    /// <summary><c>.Method "argument"</c>; false when there is no such method.</summary>
    bool TryCall(string method, object? argument, out object? result)
    {
        result = null;
        return false;
    }
}
