using System.ComponentModel;
using System.Diagnostics;
using System.Net;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Runs the program of the setting <c>floating-address-command</c>, with the address as its argument.</summary>
internal static class ClaimCommand
{
    private const int MaxText = 200;

    /// <summary>Throws <see cref="IOException"/> with the program's last line of errors unless it exits with 0.</summary>
    public static async Task RunAsync(string program, IPAddress address, CancellationToken cancellationToken)
    {
        using var process = new Process { StartInfo = new(program, [address.ToString()]) { RedirectStandardError = true } };
        var last = "";
        process.ErrorDataReceived += (_, line) => last = string.IsNullOrWhiteSpace(line.Data) ? last : line.Data;
        try
        {
            process.Start();
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{program} cannot be started: {new Win32Exception(e.NativeErrorCode).Message}", e);
        }

        process.BeginErrorReadLine();
        await using (cancellationToken.Register(() => process.Kill(entireProcessTree: true)))
        {
            await process.WaitForExitAsync(cancellationToken);
        }

        if (process.ExitCode != 0)
        {
            throw new IOException($"{program} has exited with {process.ExitCode}: {string.Concat(last.Take(MaxText))}".TrimEnd(':', ' '));
        }
    }
}
