namespace SwarmNet.Cli.CommandLine;

/// <summary>One run of a command: where it reads and writes, its flags and its arguments.</summary>
/// <param name="Context">Outputs, environment, client.</param>
/// <param name="Command">The command.</param>
/// <param name="Path">Names from the program's down to the command's.</param>
/// <param name="Flags">Flags with their values.</param>
/// <param name="Args">Arguments that are no flags.</param>
internal sealed record Invocation(CliContext Context, Command Command, string Path, FlagSet Flags, IReadOnlyList<string> Args)
{
    private static readonly string[] s_escapes = ["\e", @"\033", @"\x1b", @"\u001b"];

    /// <summary>
    /// Standard output. What the user's own template yields is not escaped when a program reads it, nor when the template has escape
    /// sequences itself.
    /// </summary>
    public TextWriter Out =>
        Flags.Changed("format") && Flags.Text("format") is var format && format.Contains("{{", StringComparison.Ordinal)
        && (!Context.OutputIsTerminal || s_escapes.Any(escape => format.Contains(escape, StringComparison.OrdinalIgnoreCase)))
        ? Context.RawOut
        : Context.Out;

    public TextWriter Error => Context.Error;

    /// <summary>The usage line: path and what follows the name in <see cref="CommandLine.Command.Use"/>.</summary>
    public string UseLine => CommandRunner.UseLine(Path, Command);
}
