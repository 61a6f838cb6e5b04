using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace SwarmNet.Bpf.Programs;

/// <summary>The C# variables that a lambda has captured, as they were before it ran. Under native AOT it sees none.</summary>
internal sealed class CapturedVariables
{
    private readonly List<(object Closure, FieldInfo Field, object? Value)> _before = [];

    public CapturedVariables(Action lambda)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            Remember(lambda.Target);
        }
    }

    /// <summary>The name of one that has been assigned since; null if none has.</summary>
    public string? FindAssigned() => _before.Find(one => !Equals(one.Value, one.Field.GetValue(one.Closure))).Field?.Name;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A field that was trimmed is one that no lambda assigns.")]
    private void Remember(object? closure)
    {
        if (closure is null || !closure.GetType().IsDefined(typeof(CompilerGeneratedAttribute), inherit: false))
        {
            return;
        }

        foreach (FieldInfo field in closure.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            Type type = field.FieldType;
            if (type.IsPrimitive || type.IsEnum || type.IsAssignableTo(typeof(Value)) || type == typeof(Condition))
            {
                _before.Add((closure, field, field.GetValue(closure)));
            }
            else if (field.Name.StartsWith("CS$<>", StringComparison.Ordinal))
            {
                // The variables of the enclosing scope.
                Remember(field.GetValue(closure));
            }
        }
    }
}
