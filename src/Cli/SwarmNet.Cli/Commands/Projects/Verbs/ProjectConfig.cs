using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project config</c>.</summary>
internal static class ProjectConfig
{
    private static readonly string[] s_lists = ["services", "volumes", "networks", "profiles", "images", "models"];

    public static Command Command => ProjectVerb.Make("config [OPTIONS] [SERVICE...]", "Print the merged and resolved files", Declare, Run);

    private static void Declare(FlagSet flags)
    {
        Array.ForEach(s_lists, name => flags.Bool(name, "", $"Print the names of the {name}"));
        flags.AddText("format", "Format of the output (\"yaml\", \"json\")", "yaml", StackFlags.OneOf("yaml", "json"));
        flags.Bool("no-consistency", "", "Do not check what the services refer to");
        flags.Bool("no-env-resolution", "", "Leave each env_file unread");
        flags.Bool("no-interpolate", "", "Leave variables as they are written");
        flags.Bool("no-normalize", "", "Add no names and no default network");
        flags.AddText("output,o", "Write to this file");
        flags.Bool("quiet", "q", "Only check the files");
        flags.AddText("hash", "Print a hash of the definition of each of these services, or with \"*\" of all");
        flags.Bool("variables", "", "Print the variables that the files use, with their defaults");
        Array.ForEach(
            ["lock-image-digests", "resolve-image-digests"], name => flags.Refuse(name, "swarm stack export has the digests that run"));
        Array.ForEach(["environment", "no-path-resolution"], name => flags.Refuse(name, "use docker compose config"));
    }

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var list = Array.Find(s_lists, flags.IsSet);
        var keepsVariables = flags.IsSet("no-interpolate") || flags.IsSet("variables");
        var hashed = flags.Text("hash") is "" or "*" ? null : flags.Text("hash").Split(',');
        var project = new LocalProject(invocation, options => options with
        {
            Services = hashed ?? invocation.Args,
            SkipDependencies = hashed is not null,
            Profiles = flags.IsSet("variables") ? ["*"] : options.Profiles,
            SkipInterpolation = keepsVariables,
            SkipServiceEnvFiles = flags.IsSet("no-env-resolution") || flags.IsSet("variables") || list is not null,
        });
        StackFiles.Warn(invocation, project.Files.Warnings);
        if (!flags.IsSet("no-consistency") && !keepsVariables)
        {
            CheckReferences(project);
        }

        var text = flags.IsSet("variables")
            ? VariableList.Write(project.Files.FindVariables(), flags.Changed("format") ? flags.Text("format") : null)
            : Render(project, flags, list);
        if (flags.Changed("output"))
        {
            OutputFile.Write(invocation.Context, flags.Text("output"), file => file.Write(Encoding.UTF8.GetBytes(text)));
        }
        else if (!flags.IsSet("quiet"))
        {
            invocation.Out.Write(text);
        }

        return 0;
    }

    private static string Render(LocalProject project, FlagSet flags, string? list)
    {
        var files = flags.IsSet("no-normalize") ? project.Files : project.Files.Normalize();

        // Without interpolation, a variable may stand in place of any list or mapping, so the files have no model.
        var services = files.ToJson()["services"]?.AsObject() ?? [];
        var lines = list switch
        {
            null => flags.Changed("hash") ? Hashes(files, services) : null,
            "profiles" => files.DeclaredProfiles,
            "images" => files.SelectedServices.Select(key => services[key]?["image"]?.ToString() ?? project.BuiltNameOf(key)),
            "models" => (files.ToJson()[list]?.AsObject() ?? []).Select(entry => $"{entry.Value?["model"]}"),
            _ => (files.ToJson()[list]?.AsObject() ?? []).Select(entry => entry.Key),
        };
        return lines is not null ? string.Concat(lines.Select(line => line + "\n"))
            : flags.Text("format") == "json" ? AsJson(files, hasVariables: flags.IsSet("no-interpolate"))
            : files.ToYaml();
    }

    /// <summary>As in YAML, a dollar sign that is no variable is doubled, so that the output can be read again.</summary>
    private static string AsJson(ComposeProject files, bool hasVariables)
    {
        var text = JsonText.Indent(files.ToJson().ToJsonString()) + "\n";
        return hasVariables ? text : text.Replace("$", "$$", StringComparison.Ordinal);
    }

    private static IEnumerable<string> Hashes(ComposeProject files, JsonObject services) =>
        from service in services
        where files.SelectedServices.Contains(service.Key)
        select $"{service.Key} {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{service.Value}")))}";

    /// <summary>Unlike a deployment, this needs no file of a secret, and accepts what only one host can run.</summary>
    private static void CheckReferences(LocalProject project)
    {
        var model = project.Model;
        foreach (var key in project.Files.SelectedServices)
        {
            var service = project.Services[key];
            if (service is { Image: null, Build: null, Provider: null })
            {
                throw new CliException($"service \"{key}\" has neither an image nor a build: give it one");
            }

            Check("services", service.DependsOn.Keys, model.Services.Keys);
            Check("networks", service.Networks.Keys.Except(["default"]), model.Networks.Keys);
            Check("volumes", service.Volumes.Where(use => use.Type == "volume").Select(use => use.Source), model.Volumes.Keys);
            Check("secrets", service.Secrets.Select(use => use.Source), model.Secrets.Keys);
            Check("configs", service.Configs.Select(use => use.Source), model.Configs.Keys);

            void Check(string section, IEnumerable<string?> names, IEnumerable<string> defined)
            {
                if (names.OfType<string>().Except(defined).FirstOrDefault() is { } unknown)
                {
                    throw new CliException(
                        $"service \"{key}\" refers to the undefined \"{unknown}\": add it to the top-level \"{section}\"");
                }
            }
        }
    }
}
