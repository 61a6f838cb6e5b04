using Microsoft.Extensions.Logging;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;
using SwarmNet.WireGuard;
using Tmds.DBus.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// The tasks' way out where firewalld guards the host: it forwards nothing that comes from an interface without a zone. Those of the gateway are put into its zone
/// <c>trusted</c>, by a name that stands for them all (firewalld.dbus(5)). Published ports need none: it lets pass what was translated.
/// </summary>
/// <remarks>Its rules are looked for in nf_tables, its default. With <c>FirewallBackend=iptables</c> it is any user of iptables.</remarks>
internal static partial class Firewalld
{
    private const string Service = "org.fedoraproject.FirewallD1";
    private const string Zone = "trusted";
    private const string Interfaces = HostGateway.PortPrefix + "+";

    /// <summary>
    /// Puts the interfaces into the zone, if firewalld has rules here: until it makes its table anew, since this is in none of its files. Who has put them into another
    /// zone is not overruled.
    /// </summary>
    public static async Task AdmitAsync(NodeProblems problems, ILogger logger, CancellationToken cancellationToken)
    {
        problems.Set(Service);
        if (HasRules())
        {
            await AdmitAsync(Interfaces, problems, logger, cancellationToken).ConfigureAwait(false);
            if (Firewall.HostFirewall.HasWireGuard)
            {
                await AdmitAsync(PeerMeshOptions.DefaultLinkName, problems, logger, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static async Task AdmitAsync(string interfaces, NodeProblems problems, ILogger logger, CancellationToken cancellationToken)
    {
        try
        {
            using var bus = new DBusConnection(DBusAddress.System!);
            await bus.ConnectAsync().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            await bus.CallMethodAsync(AddInterface(bus, interfaces)).WaitAsync(cancellationToken).ConfigureAwait(false);
            LogAdmitted(logger, interfaces, Zone);
        }
        catch (DBusErrorReplyException e) when (e.ErrorMessage.Split(':')[0] is "ZONE_ALREADY_SET" or "ZONE_CONFLICT")
        {
            // They are in this zone, or in another one.
        }
        catch (DBusExceptionBase e)
        {
            LogNotAdmitted(logger, interfaces, Zone, e.Message);
            problems.Set(Service, new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Firewall,
                Subject = "firewalld",
                Text = $"it did not take the containers' interfaces into its zone {Zone}, and may block their egress: {e.Message}",
                Remedy = "check that D-Bus runs, then run `firewall-cmd --reload`",
                AffectsAllTasks = true,
            });
        }
    }

    private static bool HasRules()
    {
        using var socket = NfTablesSocket.Open();
        return socket.FindTable(new NfTable(NfFamily.Inet, HostWatch.FirewalldTable)) is not null;
    }

    private static MessageBuffer AddInterface(DBusConnection bus, string interfaces)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader(Service, "/org/fedoraproject/FirewallD1", Service + ".zone", "addInterface", "ss");
        writer.WriteString(Zone);
        writer.WriteString(interfaces);
        return writer.CreateMessage();
    }

    [LoggerMessage(3040, LogLevel.Information, "firewalld lets tasks out: {Interfaces} is in its zone {Zone}")]
    private static partial void LogAdmitted(ILogger logger, string interfaces, string zone);

    [LoggerMessage(3041, LogLevel.Warning, "Tasks may not reach the world outside: firewalld did not take {Interfaces} into its zone {Zone}: {Reason}")]
    private static partial void LogNotAdmitted(ILogger logger, string interfaces, string zone, string reason);
}
