using System.Formats.Tar;
using System.Text;
using System.Text.Json;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Invitations;

namespace SwarmNet.Cli.Features.Provisioning;

/// <summary>The steps of <c>node add</c>. Each looks at the host first, so a repeated run continues where the last one stopped.</summary>
internal sealed class NodeAddition(CliContext context, RemoteShell shell, string host)
{
    // The host's own daemon, whichever context its root has chosen.
    private const string RemoteSwarm = "swarm --host unix:///run/swarmnet/swarm.sock";
    private const long TokenLifetimeNanoseconds = 10 * TimeSpan.TicksPerMinute * TimeSpan.NanosecondsPerTick;

    private EngineClient Client => context.Client;

    public int Run(string releaseFolder)
    {
        var login = shell.Run("uname -m");
        var machine = login.IsOk ? LastLine(login.Output)
            : throw new CliException($"cannot run commands as root on {host}: log in as root, or as a user who has sudo without a "
                + $"password\n{login.Output}");
        var swarm = ReadMembership();
        if (swarm is null || (IsInactive(swarm) && !HasThisVersion()))
        {
            Install(releaseFolder, machine);
            swarm = ReadMembership();
        }

        if (IsInactive(swarm))
        {
            CheckHost();
            Join();
            swarm = ReadMembership();
        }

        var node = Client.GetAll<EngineNode>("/nodes").Find(member => member.ID == swarm?.NodeID) ?? throw new CliException(
            $"{host} is not a node of this swarm, and its state is \"{swarm?.LocalNodeState}\": "
                + "if it belongs to another swarm or was removed, run 'swarm leave' there first");
        CheckPaths(node.Hostname);
        Say($"{host} is in the swarm as {node.Hostname}.");
        return 0;
    }

    private static bool IsInactive(SwarmInfo? swarm) => swarm?.LocalNodeState == "inactive";

    /// <summary>Login scripts may print before it.</summary>
    private static string LastLine(string output) => output[(output.LastIndexOf('\n') + 1)..];

    private static Json ParseLastLine(string output)
    {
        try
        {
            return Json.Parse(LastLine(output));
        }
        catch (JsonException)
        {
            return Json.Absent;
        }
    }

    /// <summary>Null if no daemon answers there.</summary>
    private SwarmInfo? ReadMembership() =>
        ParseLastLine(shell.Run($"{RemoteSwarm} info --format '{{{{json .Swarm}}}}' 2>/dev/null").Output).ReadOrNull<SwarmInfo>();

    private bool HasThisVersion() =>
        shell.Run("swarm --version").Output.Contains($"version {BuildInfo.Version},", StringComparison.Ordinal);

    private void Install(string folder, string machine)
    {
        var name = $"swarmnet_{BuildInfo.Version}_" + machine switch
        {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            _ => throw new CliException($"{host} is a {machine} machine, and SwarmNet needs x86_64 or aarch64"),
        };
        string[] files = ["install.sh", "SHA256SUMS", $"{name}.deb", $"{name}.tar.gz"];
        if (Array.Find(files, file => !File.Exists(Path.Combine(folder, file))) is { } missing)
        {
            throw new CliException(
                $"{Path.GetFullPath(folder)} has no {missing}: name the folder of release {BuildInfo.Version} with --from");
        }

        Say($"Installing SwarmNet {BuildInfo.Version} on {host}...");
        const string Script = """d=$(mktemp -d); trap 'rm -rf "$d"' EXIT; tar -xf - -C "$d"; sh "$d/install.sh" """;
        var (isOk, output) = shell.Run(Script, input =>
        {
            using var tar = new TarWriter(input, TarEntryFormat.Ustar, leaveOpen: true);
            foreach (var file in files)
            {
                using var data = File.OpenRead(Path.Combine(folder, file));
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, file) { DataStream = data });
            }
        });
        if (!isOk)
        {
            throw new CliException($"{output}\nThe installation on {host} failed. Fix that, then run this command again.");
        }
    }

    private void CheckHost()
    {
        Say($"Checking {host}...");
        var output = shell.Run($"{RemoteSwarm} doctor --format json").Output;
        var report = ParseLastLine(output);
        var findings = report.Exists
            ? EngineCalls.Read<DoctorReport>(DoctorCalls.Examine, Encoding.UTF8.GetBytes(report.Raw())).Findings
            : throw new CliException($"{output}\n{host} could not be checked.");
        Report(findings, "has not joined");
    }

    private void Join()
    {
        var address = Client.Get<EngineNode>($"/nodes/{Client.Get<EngineInfo>("/info").Swarm.NodeID}").ManagerAddress;
        Say($"Joining {host} to the swarm at {address}...");
        var invitation = Client.Call(InvitationCalls.Create, "worker", new NewInvitation { Uses = 1, Lifetime = TokenLifetimeNanoseconds });
        try
        {
            // The token goes through standard input, because sudo logs command lines and every user can read them.
            var (isOk, output) = shell.Run(
                $"{RemoteSwarm} join --token - {RemoteShell.Quote(address)}",
                input => input.Write(Encoding.UTF8.GetBytes(invitation.Token + "\n")));

            // A join that has timed out goes on. One that has made a node is left to the check of the paths.
            if (!isOk && (ReadMembership() ?? new()) is { NodeID.Length: 0 } swarm)
            {
                if (swarm.LocalNodeState == "pending")
                {
                    shell.Run($"{RemoteSwarm} leave --force");
                }

                throw new CliException($"{output}\n{host} has not joined, and has stopped trying. "
                    + $"Check that it can reach {address} over TCP, then run this command again.");
            }
        }
        finally
        {
            Revoke(invitation.ID);
        }
    }

    private void Revoke(string invitationId)
    {
        try
        {
            Client.Call(InvitationCalls.Remove, invitationId);
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // It is used up.
        }
    }

    /// <summary>The doctor sends real frames and connections both ways, which takes a daemon in the swarm at each end.</summary>
    private void CheckPaths(string name)
    {
        Say($"Checking the ports between {name} and the other nodes...");
        var findings = Client.Call(DoctorCalls.Examine).Findings.FindAll(finding => finding.Node == name
            || finding.Peer == name
            || (finding.Node.Length == 0 && finding.Check is "overlay" or "checksum" or "port" or "mtu" or "node"));
        Report(findings, "has joined, but does not work yet");
    }

    private void Report(List<Finding> findings, string state)
    {
        findings.ForEach(finding => DoctorCommand.Write(context.Out, finding));
        context.Flush();
        if (findings.Exists(finding => finding.Severity == Finding.Error))
        {
            throw new CliException($"{host} {state}. Fix the errors above, then run this command again.");
        }
    }

    private void Say(string line)
    {
        context.Out.WriteLine(line);
        context.Flush();
    }
}
