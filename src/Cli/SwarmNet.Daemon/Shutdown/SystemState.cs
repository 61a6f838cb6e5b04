using Tmds.DBus.Protocol;

namespace SwarmNet.Daemon.Shutdown;

/// <summary>What <c>systemctl is-system-running</c> prints: the property <c>SystemState</c> of org.freedesktop.systemd1(5).</summary>
internal static class SystemState
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Whether the host is being shut down or rebooted. Throws <see cref="IOException"/> when systemd cannot be asked.</summary>
    public static async Task<bool> IsStoppingAsync()
    {
        try
        {
            using var bus = new DBusConnection(DBusAddress.System!);
            await bus.ConnectAsync().AsTask().WaitAsync(s_patience);
            return await bus.CallMethodAsync(Get(bus), static (message, _) => message.GetBodyReader().ReadVariantValue().GetString()).WaitAsync(s_patience) == "stopping";
        }
        catch (Exception e) when (e is DBusExceptionBase or TimeoutException)
        {
            throw new IOException(e.Message, e);
        }
    }

    private static MessageBuffer Get(DBusConnection bus)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.DBus.Properties", "Get", "ss");
        writer.WriteString("org.freedesktop.systemd1.Manager");
        writer.WriteString("SystemState");
        return writer.CreateMessage();
    }
}
