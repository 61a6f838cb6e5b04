using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Firewall;

/// <summary>The chain that Docker creates for administrators, and that tools such as fail2ban expect to find.</summary>
internal static class UserChain
{
    public const string Name = "DOCKER-USER";

    private const string Comment = "added by SwarmNet";

    private static readonly NfTable[] s_tables = [new(NfFamily.Ip, HostWatch.FilterTable), new(NfFamily.Ip6, HostWatch.FilterTable)];

    /// <summary>The filter tables of the address families that the host has.</summary>
    public static IEnumerable<NfTable> Tables =>
        s_tables.Where(table => table.Family == NfFamily.Ip || System.Net.Sockets.Socket.OSSupportsIPv6);

    /// <summary>Creates it in the backend that the host's iptables uses. A host without that program gets none.</summary>
    /// <exception cref="IOException">The program failed.</exception>
    /// <exception cref="Netlink.NetlinkException">The kernel refused.</exception>
    public static void Create(NfTable table)
    {
        var program = table.Family == NfFamily.Ip ? "iptables" : "ip6tables";
        if (!IptablesProgram.IsInstalled(program))
        {
            return;
        }

        if (IptablesProgram.IsLegacy(program))
        {
            CreateWith(program);
            return;
        }

        using var socket = NfTablesSocket.Open();
        if (socket.FindChain(table, Name) is null)
        {
            var batch = socket.FindTable(table) is null ? new NfTablesBatch().AddTable(table, comment: Comment) : new NfTablesBatch();
            socket.Execute(batch.AddChain(table, Name, Comment));
        }
    }

    /// <summary>Removes the chains and tables that carry our comment, if nobody has put anything into them.</summary>
    public static void DeleteUnused()
    {
        using var socket = NfTablesSocket.Open();
        foreach (var table in s_tables)
        {
            var found = socket.GetSnapshotWithoutElements(table);
            if (found.Chains.GetValueOrDefault(Name)?.Comment != Comment || found.Rules(Name).Count > 0)
            {
                continue;
            }

            var holdsNothingElse = found.Chains.Count + found.Sets.Count + found.Objects.Count + found.FlowTables.Count == 1;
            var batch = new NfTablesBatch().RequireGeneration(found.Generation).DeleteChain(table, Name);

            // The kernel refuses if a rule jumps to the chain, or if anything has changed since it was read.
            socket.TryExecute(holdsNothingElse && found.Entry?.Comment == Comment ? batch.DeleteTable(table) : batch);
        }
    }

    public static NodeProblem ProblemOf(string error) => new()
    {
        Kind = NodeProblem.Types.Area.Firewall,
        Subject = $"the chain {Name}",
        Text = $"it could not be created, so tools such as fail2ban cannot add their rules: {error}",
        Remedy = "fix the cause; the daemon tries again by itself",
        IsWarning = true,
    };

    private static void CreateWith(string program)
    {
        if (!IptablesProgram.Run(program, ["-w", "5", "-S"]).Split('\n').Contains($"-N {Name}"))
        {
            IptablesProgram.Run(program, ["-w", "5", "-N", Name]);
        }
    }
}
