namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Debian's firewall programs in a lab's host. They are only unpacked, and their settings are in its <c>/run</c>.</summary>
internal static class FirewallPrograms
{
    // Each call lays the package over /usr and /etc in a mount namespace of its own.
    private const string Script = """
        home=/run/package-${0##*/}
        if [ ! -d $home ]; then
            mkdir $home
            cp -a "$0/etc" "$0/usr" $home/
            [ ! -d "$0/lib" ] || cp -a "$0/lib" $home/usr/
            [ ! -d $home/etc/ufw ] || cp "$0"/usr/share/ufw/iptables/*.rules "$0/usr/share/ufw/ufw.conf" $home/etc/ufw/
            policy=$home/usr/share/polkit-1/actions/org.fedoraproject.FirewallD1
            [ ! -e $policy.server.policy.choice ] || cp $policy.server.policy.choice $policy.policy
        fi
        mount -t overlay overlay -o lowerdir=/etc,upperdir=$home/etc,workdir=$(mktemp -d -p $home) /etc
        mount -t overlay overlay -o lowerdir=$home/usr:/usr /usr
        mount -t tmpfs tmpfs /var/log
        export PATH=/usr/sbin:/usr/bin
        eval "$1"
        """;

    /// <summary>Runs shell commands in which <c>ufw</c> can be used.</summary>
    public static Task UfwAsync(this LabHarness lab, string host, string commands) => lab.WithPackageAsync(host, "ufw", commands);

    /// <summary>Runs shell commands in which the programs of a package can be used.</summary>
    public static async Task WithPackageAsync(this LabHarness lab, string host, string package, string commands)
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "unpack-packages.sh"), [package, package], 300)).Ok();
        var folder = Path.Combine(LabHarness.Repository, "artifacts", "unpacked", package);
        (await lab.OnAsync(host, "unshare", "--mount", "sh", "-ec", Script, folder, commands)).Ok();
    }
}
