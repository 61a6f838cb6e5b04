using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Firewall;

/// <summary>Runs iptables(8) and its siblings, which alone know how their rules are encoded.</summary>
internal static class IptablesProgram
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    /// <summary>The program for a family and a backend; null when it is not installed.</summary>
    public static string? Find(bool ipv6, bool isLegacy)
    {
        var plain = ipv6 ? "ip6tables" : "iptables";
        var specific = plain + (isLegacy ? "-legacy" : "-nft");
        return IsInstalled(specific) ? specific
            : IsInstalled(plain) && IsLegacy(plain) == isLegacy ? plain
            : null;
    }

    /// <summary>Returns the program's output.</summary>
    /// <exception cref="IOException">It could not be started, failed, or did not end in time.</exception>
    public static string Run(string program, string[] arguments, string input = "")
    {
        try
        {
            using var process = Programs.Start(new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
            var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            process.StandardInput.Write(input);
            process.StandardInput.Close();
            if (!process.WaitForExit(_timeout) || !Task.WaitAll([output, error], _timeout))
            {
                process.Kill();
                throw new IOException($"{program} did not end within {_timeout.TotalSeconds} s");
            }

            return process.ExitCode == 0 ? output.Result : throw new IOException($"{program} failed: {error.Result.Trim()}");
        }
        catch (Win32Exception e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public static bool IsLegacy(string program) => !Run(program, ["-V"]).Contains("nf_tables", StringComparison.Ordinal);

    public static bool IsInstalled(string program) => Programs.Find(program) is not null;
}
