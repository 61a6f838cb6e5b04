using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>
/// A node's rules, cut down to what its tables hold. Managers refuse most of what would not fit, but they never refuse a revocation, and
/// earlier releases refused nothing. A list that is too large or cannot be read allows nothing, and all other lists hold. Pure.
/// </summary>
internal sealed class FittedPolicy
{
    private readonly List<Holder> _holders = [];

    public FittedPolicy(AssignedPolicy assigned, HostFacts host, int capacity)
    {
        _holders.AddRange(assigned.Services.Values.Select(service => Read(service, host)));
        _holders.AddRange(
            from part in assigned.Parts
            where part.Value.AcceptFrom.Length > 0
            let rules = PolicyRules.ToAcceptRules(PolicyText.ParseOrNone(KnownLabels.AcceptFrom, part.Value.AcceptFrom))
            select new Holder(null, new Workload(part.Key) { Accept = rules }));

        // The stack that takes most gives way first, so that many small lists cannot push out a larger one of another stack.
        while (_holders.Sum(holder => (long)holder.Size) > capacity
            && _holders.Where(holder => !holder.IsLeast).GroupBy(holder => holder.Workload.Group ?? holder.Workload.Name)
                .MaxBy(stack => stack.Sum(holder => (long)holder.Size))?.MaxBy(holder => holder.Size) is { } largest)
        {
            largest.CloseLargestList();
        }
    }

    public IEnumerable<Workload> Workloads => _holders.Where(holder => holder.Service is not null).Select(holder => holder.Workload);

    /// <summary>By the network's id.</summary>
    public Dictionary<string, IReadOnlyList<AcceptRule>> NetworkClients =>
        _holders.Where(holder => holder.Service is null).ToDictionary(holder => holder.Workload.Name, holder => holder.Workload.Accept!);

    public IEnumerable<NodeProblem> Problems => _holders.Where(holder => holder.Failure is not null).Select(holder => new NodeProblem
    {
        Kind = NodeProblem.Types.Area.Network,
        Subject = $"the network policy of {(holder.Service is null ? "network " : "")}{holder.Workload.Name}",
        Text = holder.Failure,
        Remedy = "set shorter lists, with fewer ranges of ports",
        ServiceIds = { holder.Service is null ? [] : new[] { holder.Service.Id } },
    });

    private static Holder Read(ServicePolicy service, HostFacts host)
    {
        try
        {
            return new(service, PolicyRules.ToWorkload(service, host));
        }
        catch (FormatException e)
        {
            var closed = new ServicePolicy(service)
            {
                AcceptFrom = Closed(service.AcceptFrom),
                EgressTo = Closed(service.EgressTo),
                EgressLimit = Closed(service.EgressLimit),
            };
            var failure = $"cannot be read, so its lists allow nothing here: {e.Message}";
            return new(service, PolicyRules.ToWorkload(closed, host)) { Failure = failure };
        }

        static string Closed(string list) => list.Length == 0 ? "" : PolicyText.None;
    }

    /// <summary>A service, or with null a network.</summary>
    private sealed class Holder(ServicePolicy? service, Workload workload)
    {
        public ServicePolicy? Service => service;

        public Workload Workload { get; private set; } = workload;

        public int Size { get; private set; } = workload.CountEntries();

        public bool IsLeast { get; private set; }

        public string? Failure { get; set; }

        public void CloseLargestList()
        {
            (LabelDefinition Label, Workload Without)[] choices =
            [
                (KnownLabels.EgressTo, Workload with { Egress = Workload.Egress is null ? null : [] }),
                (KnownLabels.AcceptFrom, Workload with { Accept = Workload.Accept is null ? null : [], Published = [] }),
                (KnownLabels.EgressLimit, Workload with { EgressLimit = Workload.EgressLimit is null ? null : [] }),
            ];
            var (label, without) = choices.MinBy(choice => choice.Without.CountEntries());
            var size = without.CountEntries();
            IsLeast = size == Size;
            if (!IsLeast)
            {
                Failure = Failure is null
                    ? $"does not fit into the node's table, so {label} allows nothing here"
                    : $"{Failure}, nor does {label}";
                (Workload, Size) = (without, size);
            }
        }
    }
}
