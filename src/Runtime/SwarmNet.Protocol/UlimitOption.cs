using System.Globalization;

namespace SwarmNet.Protocol;

/// <summary>Limits of processes (getrlimit(2)) as flags and configuration files write them: <c>nofile=1024:2048</c>.</summary>
public static class UlimitOption
{
    /// <summary>Reads <c>name=soft[:hard]</c>; -1 is no limit, and without a hard one that is the soft one.</summary>
    /// <exception cref="FormatException">It is no limit, or none that there is; mostly in the words of Docker's CLI.</exception>
    public static ContainerSpec.Types.Ulimit Parse(string text)
    {
        if (text.Split('=', 2) is not [var name, var limits])
        {
            throw new FormatException($"invalid ulimit argument: {text}");
        }

        if (name is not ("core" or "cpu" or "data" or "fsize" or "locks" or "memlock" or "msgqueue" or "nice" or "nofile" or "nproc" or "rss" or "rtprio"
            or "rttime" or "sigpending" or "stack"))
        {
            throw new FormatException($"invalid ulimit type: {name}");
        }

        var parts = limits.Split(':');
        if (parts.Length > 2)
        {
            throw new FormatException($"too many limit value arguments - {limits}, can only have up to two, `soft[:hard]`");
        }

        var (soft, hard) = (Number(parts[0]), Number(parts[^1]));
        return hard == -1 || (soft != -1 && soft <= hard)
            ? new ContainerSpec.Types.Ulimit { Name = name, Soft = soft, Hard = hard }
            : throw new FormatException($"ulimit soft limit must be less than or equal to hard limit: {(soft == -1 ? "unlimited" : $"{soft}")} > {hard}");
    }

    private static long Number(string text) => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= -1
        ? number
        : throw new FormatException($"invalid ulimit value: \"{text}\" is no number from -1 on");
}
