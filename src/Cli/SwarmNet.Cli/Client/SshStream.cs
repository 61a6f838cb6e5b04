using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Client;

/// <summary>A connection to another host's engine through <c>ssh</c> and that host's <c>system dial-stdio</c>.</summary>
internal sealed class SshStream : Stream
{
    // A Docker host has only "docker", and ours may have only "swarm".
    private const string RemoteProgram = """sh -c 'exec "$(command -v swarm || echo docker)" "$@"' sh""";

    private readonly Process _ssh;
    private readonly Stream _input;
    private readonly Stream _output;
    private volatile bool _expectsAnswer = true;

    /// <summary>Starts <c>ssh</c>, which prints its own errors. Throws <see cref="IOException"/> when it is not installed.</summary>
    public SshStream(Uri host)
    {
        try
        {
            _ssh = Programs.Start(
                new ProcessStartInfo("ssh", Arguments(host)) { RedirectStandardInput = true, RedirectStandardOutput = true });
        }
        catch (Win32Exception error)
        {
            var package = OperatingSystem.IsLinux() ? "the Debian package openssh-client" : "the OpenSSH client";
            throw new IOException($"ssh cannot be started: install {package}", error);
        }

        (_input, _output) = (_ssh.StandardInput.BaseStream, _ssh.StandardOutput.BaseStream);
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Whether it is <c>ssh://[USER@]HOST[:PORT][/SOCKET]</c>, with a path that needs no quotes in the remote shell.</summary>
    public static bool IsValid(Uri host) => host is { Host: [not '-', ..], Query: "", Fragment: "" }
        && !host.UserInfo.Contains(':', StringComparison.Ordinal)
        && host.AbsolutePath.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-');

    public static string[] Arguments(Uri host)
    {
        var socket = host.AbsolutePath.Trim('/').Length > 0 ? $" --host=unix://{host.AbsolutePath}" : "";
        return [.. Destination(host), $"{RemoteProgram}{socket} system dial-stdio"];
    }

    /// <summary>The arguments of <c>ssh</c> up to the remote command.</summary>
    public static string[] Destination(Uri host)
    {
        string[] user = host.UserInfo.Length > 0 ? ["-l", Uri.UnescapeDataString(host.UserInfo)] : [];
        string[] port = host.IsDefaultPort ? [] : ["-p", $"{host.Port}"];
        return [.. user, .. port, "-o", "ConnectTimeout=30", "-T", "--", host.IdnHost];
    }

    /// <summary>Ends the input of the remote side, whose output can still be read.</summary>
    public void CloseWrite() => _input.Dispose();

    /// <summary>Whether <c>ssh</c> has failed. Ask once its output has ended.</summary>
    public bool HasFailed() => _ssh.WaitForExit(TimeSpan.FromSeconds(30)) && _ssh.ExitCode != 0;

    public override int Read(byte[] buffer, int offset, int count) => Checked(_output.Read(buffer, offset, count), count);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Checked(await _output.ReadAsync(buffer, cancellationToken), buffer.Length);

    public override void Write(byte[] buffer, int offset, int count)
    {
        _input.Write(buffer, offset, count);
        _input.Flush();
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _input.WriteAsync(buffer, cancellationToken);
        await _input.FlushAsync(cancellationToken);
    }

    public override void Flush()
    {
        // Each write flushes, because the pipe has a buffer on Windows.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _expectsAnswer = false;

            // With both pipes closed, ssh ends by itself.
            _input.Dispose();
            _output.Dispose();
            _ssh.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>
    /// HttpClient takes a silent end for an idle connection and tries three more, each with its own timeout or password prompt.
    /// A failure of <c>ssh</c> is therefore an exception.
    /// </summary>
    private int Checked(int read, int wanted)
    {
        if (read > 0)
        {
            _expectsAnswer = false;
        }
        else if (wanted > 0 && _expectsAnswer && HasFailed())
        {
            throw new IOException(
                $"ssh exited with status {_ssh.ExitCode}. Check that you can log in, and that 'swarm info' or 'docker info' works there.");
        }

        return read;
    }
}
