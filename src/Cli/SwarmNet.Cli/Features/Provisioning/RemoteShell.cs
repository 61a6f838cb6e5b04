using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Features.Provisioning;

/// <summary>Runs shell scripts as root on another host. They share one login, so <c>ssh</c> asks for a password only once.</summary>
internal sealed class RemoteShell(Uri host) : IDisposable
{
    private const int MaxOutputChars = 1 << 20;
    private const int SshFailure = 255;

    // The user's login shell may be any shell, so it only starts sh. The script is $0. Some systems' sudo drops /usr/local/bin.
    private const string AsRoot =
        """[ "$(id -u)" = 0 ] || set -- sudo -n; exec "$@" sh -ec "PATH=\$PATH:/usr/local/bin:/usr/sbin; $0" 2>&1""";

    private readonly DirectoryInfo _control = Directory.CreateTempSubdirectory("swarm-ssh-");

    private string ControlPath => Path.Combine(_control.FullName, "control");

    /// <summary>Runs a script, and returns its standard output and error together. <paramref name="input"/> writes what it reads.</summary>
    /// <exception cref="CliException">The login failed, or the output is over its limit.</exception>
    public (bool IsOk, string Output) Run(string script, Action<Stream>? input = null)
    {
        string[] options = ["-o", "ControlMaster=auto", "-o", "ControlPersist=300", "-o", "ServerAliveInterval=15"];
        using var ssh = Start([.. options, .. SshStream.Destination(host), $"sh -c {Quote(AsRoot)} {Quote(script)}"], isQuiet: false);
        var writing = Task.Run(() => Write(ssh.StandardInput.BaseStream, input));
        var output = new char[MaxOutputChars + 1];
        var length = ssh.StandardOutput.ReadBlock(output);
        if (length > MaxOutputChars)
        {
            ssh.Kill();
            throw new CliException($"{host.Host} printed more than the limit of {MaxOutputChars} characters: check its login scripts");
        }

        ssh.WaitForExit();
        writing.GetAwaiter().GetResult();
        return ssh.ExitCode == SshFailure
            ? throw new CliException($"ssh to {host.Host} failed: check that you can log in there with ssh, then run this command again")
            : (ssh.ExitCode == 0, new string(output, 0, length).Trim());
    }

    public static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    public void Dispose()
    {
        if (Path.Exists(ControlPath))
        {
            using var ssh = Start(["-O", "exit", .. SshStream.Destination(host)], isQuiet: true);
            ssh.WaitForExit();
        }

        _control.Delete(recursive: true);
    }

    private static void Write(Stream stream, Action<Stream>? input)
    {
        try
        {
            using (stream)
            {
                input?.Invoke(stream);
            }
        }
        catch (IOException)
        {
            // The script has ended early, or its input has. Either way it fails, and says why.
        }
    }

    private Process Start(string[] arguments, bool isQuiet)
    {
        try
        {
            return Programs.Start(new ProcessStartInfo("ssh", ["-S", ControlPath, .. arguments])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = isQuiet,
            });
        }
        catch (Win32Exception)
        {
            throw new CliException("ssh cannot be started: install the Debian package openssh-client");
        }
    }
}
