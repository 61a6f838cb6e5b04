using System.Net;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Runs the program of the setting <c>floating-address-command</c>, with the address as its argument.</summary>
internal static class ClaimCommand
{
    private const int MaxText = 200;

    /// <summary>Throws <see cref="IOException"/> with the program's last line of errors unless it exits with 0.</summary>
    public static async Task RunAsync(string program, IPAddress address, CancellationToken cancellationToken)
    {
        var (code, errors) = await ChildProgram.RunAsync(
            new(program, [address.ToString()]), reason => new IOException(reason), cancellationToken);
        if (code != 0)
        {
            throw new IOException($"{program} has exited with {code}: {string.Concat(errors.LastLine.Take(MaxText))}".TrimEnd(':', ' '));
        }
    }
}
