namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Debian's ufw in a host of a lab. The package is only unpacked, and its settings are in that host's <c>/run</c>.</summary>
internal static class Ufw
{
    // Each call lays the package over /usr and /etc in a mount namespace of its own.
    private const string Script = """
        if [ ! -d /run/ufw ]; then
            mkdir -p /run/ufw/work
            cp -a "$0/etc" "$0/usr" /run/ufw/
            [ ! -d "$0/lib" ] || cp -a "$0/lib" /run/ufw/usr/
            cp "$0"/usr/share/ufw/iptables/*.rules "$0/usr/share/ufw/ufw.conf" /run/ufw/etc/ufw/
        fi
        mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/ufw/etc,workdir=/run/ufw/work /etc
        mount -t overlay overlay -o lowerdir=/run/ufw/usr:/usr /usr
        eval "$1"
        """;

    private static readonly Lazy<Task<CommandResult>> _unpacked = new(() =>
        CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "unpack-packages.sh"), ["ufw", "ufw"], 300));

    /// <summary>Runs shell commands in which <c>ufw</c> can be used.</summary>
    public static async Task UfwAsync(this LabHarness lab, string host, string commands)
    {
        (await _unpacked.Value).Ok();
        var package = Path.Combine(LabHarness.Repository, "artifacts", "unpacked", "ufw");
        (await lab.OnAsync(host, "unshare", "--mount", "sh", "-ec", Script, package, commands)).Ok();
    }
}
