using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Features.Provisioning;

/// <summary><c>swarm node add</c>.</summary>
internal sealed class ProvisioningFeature : CliFeature
{
    private static Command Add => new()
    {
        Use = "add [OPTIONS] ssh://[USER@]HOST[:PORT]",
        Short = "Install SwarmNet on a host and join it as a worker",
        Long = "Install SwarmNet on a host and join it as a worker\n\n"
            + "It installs this version from a distribution folder, checks the host, joins it with\n"
            + "a one-use token, and checks the ports in both directions. The user must be root\n"
            + "or have sudo without a password. A host that is a member already is only checked.",
        Example = "{0} node add ssh://root@192.0.2.12\n{0} node add --from /srv/release ssh://admin@node3:2222",
        Flags = flags => flags.AddText("from", "Distribution folder with install.sh and this version's packages", "."),
        Run = Run,
    };

    /// <inheritdoc/>
    protected override Command Amend(string path, Command command) => path == "node" ? command.With(Add) : command;

    private static int Run(Invocation invocation)
    {
        if (!Uri.TryCreate(invocation.Args[0], UriKind.Absolute, out var host) || host is not { Scheme: "ssh", AbsolutePath: "" or "/" }
            || !SshStream.IsValid(host))
        {
            throw new CliException("the host must have the form ssh://[USER@]HOST[:PORT], such as ssh://root@192.0.2.12");
        }

        if (OperatingSystem.IsWindows())
        {
            throw new CliException("swarm node add needs shared SSH connections, which Windows lacks: run it on a manager");
        }

        // Before any login: only a manager can add a node.
        invocation.Context.Client.Get("/swarm");
        using var shell = new RemoteShell(host);
        return new NodeAddition(invocation.Context, shell, host.Host).Run(invocation.Flags.Text("from"));
    }
}
