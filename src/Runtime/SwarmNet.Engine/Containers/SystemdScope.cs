using System.Globalization;
using Tmds.DBus.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Scopes of systemd: processes that it did not start, but groups, shows and accounts for (systemd.scope(5)). A container's belongs to no unit of the
/// daemon, so that stopping or restarting the daemon's unit touches none.
/// </summary>
public static class SystemdScope
{
    private const string Service = "org.freedesktop.systemd1";
    private const string Manager = "org.freedesktop.systemd1.Manager";
    private const string ManagerPath = "/org/freedesktop/systemd1";

    // Units stop in the opposite order. Without this a scope would end with its slice, while the daemon still drains its task.
    private static readonly string[] s_daemon = ["swarm.service"];

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Whether systemd runs this host: sd_booted(3).</summary>
    public static bool IsBooted => Directory.Exists("/run/systemd/system");

    /// <summary>Where the processes of a scope are in every cgroup hierarchy.</summary>
    /// <param name="parent">A group's name; the slice is called after it. Dashes would make a slice within a slice (systemd.slice(5)).</param>
    /// <param name="id">What the scope is named after, such as a container id.</param>
    public static string PathOf(string parent, string id) =>
        $"/{string.Concat(parent.Trim('/').Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'))}.slice/swarmnet-{id}.scope";

    internal static bool IsSlice(string name) => name.EndsWith(".slice", StringComparison.Ordinal)
        && name[..^".slice".Length].Split('-')
            .All(part => part.Length > 0 && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.'));

    /// <summary>A scope's path in a slice that somebody has named. <c>a-b.slice</c> lies in <c>a.slice</c>.</summary>
    internal static string PathIn(string slice, string id) =>
        string.Concat(slice.Index().Where(c => c.Item == '-').Select(c => $"/{slice[..c.Index]}.slice")) + $"/{slice}/swarmnet-{id}.scope";

    /// <summary>Makes the scope with this process in it, and returns when it is there. Throws <see cref="IOException"/> when systemd cannot be asked, or refuses.</summary>
    public static async Task StartAsync(string path, int pid, string description = "A container of SwarmNet")
    {
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var (slice, unit) = (names[^2], names[^1]);
        try
        {
            using var bus = new DBusConnection(DBusAddress.System!);
            await bus.ConnectAsync().AsTask().WaitAsync(s_patience);
            var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            Action<Notification<(string Unit, string Result)>> note = job =>
            {
                if (job.HasValue && job.Value.Unit == unit)
                {
                    ended.TrySetResult(job.Value.Result);
                }
            };
            using var jobs = await bus.WatchSignalAsync(
                Service,
                ManagerPath,
                Manager,
                "JobRemoved",
                static (message, _) =>
                {
                    var reader = message.GetBodyReader();
                    reader.ReadUInt32();
                    reader.ReadObjectPath();
                    return (Unit: reader.ReadString(), Result: reader.ReadString());
                },
                note,
                ObserverFlags.None,
                emitOnCapturedContext: false);
            await bus.CallMethodAsync(Call(bus, "Subscribe")).WaitAsync(s_patience);
            await StartUnitAsync(bus, unit, slice, pid, description);
            var result = await ended.Task.WaitAsync(s_patience);
            if (result != "done")
            {
                throw new IOException(string.Create(CultureInfo.InvariantCulture, $"systemd did not start {unit}: {result}"));
            }
        }
        catch (Exception e) when (e is DBusExceptionBase or TimeoutException)
        {
            throw new IOException($"systemd could not be asked for {unit}: {e.Message}", e);
        }
    }

    /// <summary>The scope of a shim that has just ended keeps the name until systemd has noticed that it is empty.</summary>
    private static async Task StartUnitAsync(DBusConnection bus, string unit, string slice, int pid, string description)
    {
        const int MaxAttempts = 50;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await bus.CallMethodAsync(StartTransientUnit(bus, unit, slice, pid, description)).WaitAsync(s_patience);
                return;
            }
            catch (DBusErrorReplyException e) when (e.ErrorName == Service + ".UnitExists" && attempt < MaxAttempts)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10));
            }
        }
    }

    private static MessageBuffer Call(DBusConnection bus, string method)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader(Service, ManagerPath, Manager, method);
        return writer.CreateMessage();
    }

    private static MessageBuffer StartTransientUnit(DBusConnection bus, string unit, string slice, int pid, string description)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader(Service, ManagerPath, Manager, "StartTransientUnit", "ssa(sv)a(sa(sv))");
        writer.WriteString(unit);
        writer.WriteString("fail");
        var properties = writer.WriteArrayStart(DBusType.Struct);
        foreach (var (name, value) in new (string, VariantValue)[]
        {
            ("PIDs", VariantValue.Array(new[] { (uint)pid })),
            ("Slice", slice),
            ("Description", description),

            // The OCI runtime makes groups in it, with limits of their own.
            ("Delegate", true),
            ("TasksMax", ulong.MaxValue),

            // At the host's end it gets its signals when all services have ended, and leaves nothing behind then or now.
            ("DefaultDependencies", false),
            ("Before", VariantValue.Array(s_daemon)),
            ("CollectMode", "inactive-or-failed"),
        })
        {
            writer.WriteStructureStart();
            writer.WriteString(name);
            writer.WriteVariant(value);
        }

        writer.WriteArrayEnd(properties);
        writer.WriteArrayEnd(writer.WriteArrayStart(DBusType.Struct));
        return writer.CreateMessage();
    }
}
