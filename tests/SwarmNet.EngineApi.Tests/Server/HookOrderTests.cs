using System.Reflection;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>
/// The order of the features decides which refusal a user sees, where a task runs, and which node part starts first.
/// <c>tests/Surface/hooks.txt</c> records it for each hook. A new feature may go anywhere between the recorded ones.
/// </summary>
public sealed class HookOrderTests
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    [Test]
    public void Each_hook_calls_the_features_in_the_recorded_order()
    {
        var path = Path.Combine(RecordedSurface.Repository, "tests", "Surface", "hooks.txt");
        var current = Overrides().ToLookup(one => one.Hook, one => one.Feature);
        foreach (var line in File.ReadAllLines(path))
        {
            var (hook, recorded) = (line.Split(": ")[0], line.Split(": ")[1].Split(' '));
            Assert.That(current[hook].Intersect(recorded), Is.EqualTo(recorded), hook);
        }

        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllLines(path, current.Select(hook => $"{hook.Key}: {string.Join(' ', hook)}").Order(StringComparer.Ordinal));
        }

        Assert.That(File.ReadAllLines(path), Is.Not.Empty);
    }

    private static IEnumerable<(string Hook, string Feature)> Overrides() =>
        from type in TestFeatures.All.Select(feature => feature.GetType())
        from method in type.GetMethods(Members | BindingFlags.DeclaredOnly)
        let owner = method.GetBaseDefinition().DeclaringType
        where owner == typeof(ManagerFeature) || owner == typeof(DaemonFeature) || owner == typeof(ExplainingFeature)
        let name = method.IsSpecialName ? method.Name["get_".Length..] : method.Name
        select ($"{name}({string.Join(',', method.GetParameters().Select(one => one.ParameterType.Name))})", type.Name[..^"Feature".Length]);
}
