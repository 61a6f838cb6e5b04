using System.Text.RegularExpressions;

namespace SwarmNet.Cli.Top;

/// <summary>What a terminal sends (ECMA-48, xterm's ctlseqs) as keys: a character for itself, any other key by a name.</summary>
internal static partial class TopKeys
{
    public static IEnumerable<string> Of(string typed) => Key().Matches(typed).Select(match => match.Value.Replace("\eO", "\e[", StringComparison.Ordinal) switch
    {
        "\e[A" => "up",
        "\e[B" => "down",
        "\e[5~" => "page up",
        "\e[6~" => "page down",
        "\e[H" or "\e[1~" => "home",
        "\e[F" or "\e[4~" => "end",
        "\e" => "escape",
        "\r" or "\n" => "enter",
        "\t" => "tab",
        "\b" or "\u007f" => "backspace",
        "\u0003" => "interrupt",
        var other => char.IsControl(other[0]) ? "unknown" : other,
    });

    [GeneratedRegex(@"\e[\[O][0-?]*[@-~]|.", RegexOptions.Singleline)]
    private static partial Regex Key();
}
