using SwarmNet.Compose.Schema;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// What <c>depends_on</c> amounts to. Docker's swarm ignores it, so files that run there name services of other stacks, and circles:
/// those entries are dropped with a warning instead of refusing the file.
/// </summary>
internal sealed class StartOrder
{
    public const int MaxChain = 256;

    private readonly Option _services;
    private readonly StackConverter _stack;

    /// <summary>The entries of each service's label; null while it is being visited.</summary>
    private readonly Dictionary<string, List<string>?> _gates = new(StringComparer.Ordinal);
    private readonly HashSet<string> _awaitedToEnd = new(StringComparer.Ordinal);

    public StartOrder(Option services, StackConverter stack)
    {
        (_services, _stack) = (services, stack);
        foreach (var service in services.Entries)
        {
            Visit(service, 0);
        }
    }

    /// <summary>Each after its dependencies.</summary>
    public List<Option> Services { get; } = [];

    public List<string> Gates(Option service) => _gates[service.Key]!;

    public bool IsAwaitedToEnd(Option service) => _awaitedToEnd.Contains(service.Key);

    private void Visit(Option service, int depth)
    {
        if (!_gates.TryAdd(service.Key, null))
        {
            return;
        }

        List<string> gates = [];
        foreach (var dependency in service["depends_on"].Entries)
        {
            var condition = dependency["condition"].Text!.Split('_')[1];
            var isOptional = dependency["required"].Switch == false;
            if (!_services[dependency.Key].Exists)
            {
                _stack.Ignore(dependency, $"the stack has no such service{Spelling.Suggest(dependency.Key, _services.Keys)}");
            }
            else if (_gates.TryGetValue(dependency.Key, out var visited) && visited is null)
            {
                _stack.Ignore(dependency, $"it closes a circle, in which {service.Key} would wait for itself");
            }
            else
            {
                Visit(_services[dependency.Key], depth < MaxChain ? depth + 1 : throw dependency.Error($"more than {MaxChain} services wait for one another in a row"));
                gates.Add($"{_stack.ServiceName(dependency.Key)}:{condition}{(isOptional ? ":optional" : "")}");
                _awaitedToEnd.UnionWith(condition == "completed" ? [dependency.Key] : []);
            }
        }

        _gates[service.Key] = gates;
        Services.Add(service);
    }
}
