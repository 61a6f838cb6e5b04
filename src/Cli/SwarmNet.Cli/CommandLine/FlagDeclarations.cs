namespace SwarmNet.Cli.CommandLine;

/// <summary>
/// Declares flags by their type. <c>names</c> is <c>env</c> or <c>env,e</c>. As in pflag, the help text ends with the default.
/// </summary>
internal static class FlagDeclarations
{
    public static void AddText(
        this FlagSet flags, string names, string usage, string @default = "", Action<string>? check = null, string type = "string") =>
        flags.Add(Of(names, FlagKind.Text, type, usage, @default, check));

    public static void AddList(this FlagSet flags, string names, string usage, Action<string>? check = null, string type = "list") =>
        flags.Add(Of(names, FlagKind.List, type, usage, "", check));

    public static void AddFilter(
        this FlagSet flags, string usage = "Filter output based on conditions provided", string names = "filter,f") =>
        flags.AddList(names, usage, Commands.Flags.FlagChecks.Filter, "filter");

    public static void AddStrings(this FlagSet flags, string names, string usage) =>
        flags.Add(Of(names, FlagKind.Strings, "strings", usage));

    public static void AddDuration(this FlagSet flags, string names, string usage, string @default = "") =>
        flags.Add(Of(names, FlagKind.Duration, "duration", usage, @default));

    public static void AddInt(this FlagSet flags, string names, string usage, string @default = "") =>
        flags.Add(Of(names, FlagKind.Int, "int", usage, @default));

    public static void AddUInt(this FlagSet flags, string names, string usage, string @default = "") =>
        flags.Add(Of(names, FlagKind.UInt, "uint", usage, @default));

    public static Flag Of(string names, FlagKind kind, string type, string usage, string @default = "", Action<string>? check = null)
    {
        var parts = names.Split(',');
        usage += @default.Length == 0 ? "" : type == "string" ? $" (default \"{@default}\")" : $" (default {@default})";
        return new(parts[0], parts is [_, var shorthand] ? shorthand : "", kind, type, usage, @default, check);
    }
}
