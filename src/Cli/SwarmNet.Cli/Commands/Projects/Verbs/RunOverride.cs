using System.Text.Encodings.Web;
using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Compose.Notation;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Writes the flags of <c>project run</c> as an override file, so that they mean what the same options mean in a file.</summary>
internal sealed class RunOverride(Invocation invocation, LocalProject project)
{
    private readonly FlagSet _flags = invocation.Flags;
    private readonly string _key = invocation.Args[0];

    public static IEnumerable<string> VolumesOf(FlagSet flags) => flags.List("volume").Concat(flags.List("volumes"));

    public string Write()
    {
        var volumes = VolumesOf(_flags).Select(Volume).ToList();
        var command = invocation.Args.Skip(1).ToList();
        var service = project.Services[_key];
        (string Key, string Value, bool IsGiven)[] options =
        [
            ("command", List(command), command.Count > 0 || _flags.Changed("entrypoint")),
            ("entrypoint", List(ShellWords.Split(_flags.Text("entrypoint"))), _flags.Changed("entrypoint")),
            ("environment", $"{{{string.Join(", ", Variables().Select(one => $"{Quote(one.Key)}: {Text(one.Value)}"))}}}", true),
            ("ports", $"!override {List(_flags.List("publish"))}", !_flags.IsSet("service-ports")),
            ("volumes", List(volumes), volumes.Count > 0),
            ("cap_add", Capabilities(service.CapAdd, "cap-add", "cap-drop"), _flags.ChangedAny("cap-add", "cap-drop")),
            ("cap_drop", Capabilities(service.CapDrop, "cap-drop", "cap-add"), _flags.ChangedAny("cap-add", "cap-drop")),
            ("user", Text(_flags.Text("user")), _flags.Text("user") != ""),
            ("working_dir", Text(_flags.Text("workdir")), _flags.Text("workdir") != ""),
        ];

        // A name that the files do not define is that of a volume outside the project.
        var external = volumes.Select(volume => LocalPath.SplitMount(volume)[0]).Distinct().Where(name => !LocalPath.HasDrive(name))
            .Where(name => name is not (['/' or '.' or '~', ..] or "") && !project.Model.Volumes.ContainsKey(name));
        return $"volumes: {{{string.Join(", ", external.Select(name => $"{Quote(name)}: {{external: true}}"))}}}\n"
            + $"services:\n  {Quote(_key)}:\n"
            + string.Concat(options.Where(option => option.IsGiven).Select(option => $"    {option.Key}: {option.Value}\n"));
    }

    /// <summary>YAML has no escapes for the halves of a surrogate pair, so such characters stand as they are.</summary>
    private static string Quote(string text) => $"\"{string.Concat(text.EnumerateRunes().Select(rune =>
        rune.IsBmp ? JsonEncodedText.Encode(rune.ToString(), JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value : rune.ToString()))}\"";

    private static string Text(string text) => Quote(text.Replace("$", "$$", StringComparison.Ordinal));

    private static string List(IEnumerable<string> texts) => $"[{string.Join(", ", texts.Select(Text))}]";

    private string Capabilities(List<string> declared, string flag, string opposite) =>
        $"!override {List(declared.Except(_flags.List(opposite)).Union(_flags.List(flag)))}";

    private Dictionary<string, string> Variables()
    {
        var files = ComposeProject.Parse(
            $"services: {{run: {{env_file: {List(_flags.List("env-from-file").Reverse())}}}}}",
            new() { Environment = project.Files.GetVariable });
        var variables = ProjectModel.Of(files).Services.Values.Single().Environment.ToDictionary(one => one.Key, one => one.Value ?? "");
        foreach (var (name, value) in ProjectVerb.Variables(_flags.List("env"), project.Files.GetVariable))
        {
            variables[name] = value;
        }

        return variables;
    }

    /// <summary>What a command wrote to a copy of this machine's folder would never arrive here, so it must fail to write.</summary>
    private string Volume(string text)
    {
        if (LocalPath.SplitMount(text) is not [[var first, ..] source, var target, .. var rest]
            || (first != '.' && !LocalPath.IsAbsolute(source)))
        {
            return text;
        }

        var (path, folder) = (LocalPath.Full(source, LocalPath.Full(".")), project.Files.Folder);
        var isHere = source[0] == '.' || Array.Exists([folder, LocalPath.Full("."), invocation.Context.Environment("PWD")],
            above => above is { Length: > 1 } && $"{path}/".StartsWith(above + "/", StringComparison.Ordinal));
        if (!isHere)
        {
            return text;
        }

        if (!rest.SelectMany(options => options.Split(',')).Contains("ro"))
        {
            invocation.Error.WriteLine($"warning: {target} is read-only, because a task cannot write to this machine's {source}: "
                + "have the command write to standard output, or to a named volume");
        }

        return $"./{LocalPath.Relative(folder, ProjectPath.Resolve(path))}:{target}:ro";
    }
}
