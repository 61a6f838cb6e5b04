using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>service ls</c> and <c>stack services</c>.</summary>
internal static class ServiceList
{
    private const string Table = "{{.ID}}\t{{.Name}}\t{{.Mode}}\t{{.Replicas}}\t{{.Image}}\t{{.Ports}}";

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles("ID,Name,Mode,Replicas,Image,Ports");

    public static int Run(Invocation invocation) => Write(invocation, Find(invocation, Filters.FromFlag(invocation.Flags)));

    public static List<EngineService> Find(Invocation invocation, Filters filters)
    {
        var path = invocation.Flags.IsSet("quiet") ? filters.AppendTo("/services") : filters.AppendTo("/services", ("status", "true"));
        return [.. invocation.Context.Client.GetAll<EngineService>(path).OrderBy(service => service.Name, NaturalOrder.Instance)];
    }

    public static int Write(Invocation invocation, List<EngineService> services)
    {
        ListFormat.Write(invocation, ListFormat.Asked(invocation.Flags), Table, s_headers, services.Select(Row));
        return 0;
    }

    private static TemplateRow Row(EngineService service) => new("*service.serviceContext")
    {
        ["ID"] = GoText.ShortId(service.ID),
        ["Name"] = service.Name,
        ["Mode"] = Mode(service.Mode),
        ["Replicas"] = Replicas(service) + (service.ServiceStatus.Standby is { Length: > 0 } standby ? $" ({standby})" : ""),
        ["Image"] = ImageName.WithoutDigest(service.Image),
        ["Ports"] = Ports(service.Ports),
    };

    private static string Mode(ServiceMode mode) => mode switch
    {
        { Global: not null } => "global",
        { Replicated: not null } => "replicated",
        { ReplicatedJob: not null } => "replicated job",
        { GlobalJob: not null } => "global job",
        _ => "",
    };

    private static string Replicas(EngineService service)
    {
        var mode = service.Mode;
        var (running, desired, completed, _, outcome) = service.ServiceStatus;
        var text = string.Create(CultureInfo.InvariantCulture, $"{running}/{desired}");
        if (mode.ReplicatedJob is { } job)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{text} ({completed}/{job.TotalCompletions ?? 0} completed)");
        }

        if (mode.GlobalJob is not null)
        {
            // A job's tasks that are done are no longer desired: together they are what was asked for.
            return string.Create(CultureInfo.InvariantCulture, $"{text} ({completed}/{desired + completed} completed)");
        }

        if (outcome == "completed")
        {
            return string.Create(CultureInfo.InvariantCulture, $"{text} ({desired}/{desired} completed)");
        }

        var perNode = service.Template.Placement?.MaxReplicas;
        return perNode > 0 && mode.Replicated is not null ? $"{text} (max {perNode} per node)" : text;
    }

    /// <summary>Ingress ports, neighbours joined: <c>*:8500-8501->85-86/tcp</c>.</summary>
    internal static string Ports(IEnumerable<PortConfig> ports)
    {
        var parts = new List<string>();
        (string Protocol, uint First, uint Last, uint Target, uint TargetLast)? range = null;
        foreach (var port in ports.OrderBy(port => port.Protocol, StringComparer.Ordinal).ThenBy(port => port.Published))
        {
            if (port.PublishMode is not ("ingress" or "" or null))
            {
                continue;
            }

            var (protocol, published, target) = (port.Protocol ?? "", port.Published, port.Target);
            if (range is { } current && protocol == current.Protocol && unchecked(published - current.Last) <= 1 && unchecked(target - current.TargetLast) <= 1
                && !(current.TargetLast != current.Target && target <= current.TargetLast))
            {
                range = current with { Last = published, TargetLast = target };
                continue;
            }

            Flush();
            range = (protocol, published, published, target, target);
        }

        Flush();
        return string.Join(", ", parts);

        void Flush()
        {
            if (range is { First: > 0 } done)
            {
                parts.Add(string.Create(
                    CultureInfo.InvariantCulture, $"*:{Span(done.First, done.Last)}->{Span(done.Target, done.TargetLast)}/{done.Protocol}"));
            }
        }
    }

    private static string Span(uint first, uint last) =>
        first == last ? first.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{first}-{last}");
}
