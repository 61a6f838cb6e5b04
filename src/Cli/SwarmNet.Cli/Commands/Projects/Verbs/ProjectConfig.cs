using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project config</c>.</summary>
internal static class ProjectConfig
{
    private static readonly string[] s_lists = ["services", "volumes", "networks", "profiles", "images"];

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
        flags.Refuse("hash", "swarm up --dry-run shows which services would change");
        flags.Refuse("models", "a swarm runs no models, so use docker compose config");
        Array.ForEach(
            ["lock-image-digests", "resolve-image-digests"], name => flags.Refuse(name, "swarm stack export has the digests that run"));
        Array.ForEach(["environment", "no-path-resolution", "variables"], name => flags.Refuse(name, "use docker compose config"));
    }

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var list = Array.Find(s_lists, flags.IsSet);
        var project = new LocalProject(invocation, options => options with
        {
            Services = invocation.Args,
            SkipInterpolation = flags.IsSet("no-interpolate"),
            SkipServiceEnvFiles = flags.IsSet("no-env-resolution") || list is not null,
        });
        StackFiles.Warn(invocation, project.Files.Warnings);
        if (!flags.IsSet("no-consistency") && !flags.IsSet("no-interpolate"))
        {
            CheckReferences(project);
        }

        var files = flags.IsSet("no-normalize") ? project.Files : project.Files.Normalize();
        var names = list switch
        {
            null => null,
            "profiles" => files.DeclaredProfiles,
            "images" => files.SelectedServices.Select(project.ImageOf),
            _ => (files.ToJson()[list]?.AsObject() ?? []).Select(entry => entry.Key),
        };
        var text = names is not null ? string.Concat(names.Select(name => name + "\n"))
            : flags.Text("format") == "json" ? JsonText.Indent(files.ToJson().ToJsonString()) + "\n"
            : files.ToYaml();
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

    /// <summary>Unlike a deployment, this needs no file of a secret, and accepts what only one host can run.</summary>
    private static void CheckReferences(LocalProject project)
    {
        foreach (var key in project.Files.SelectedServices)
        {
            var service = project.Services[key];
            if ((service?["image"] ?? service?["build"] ?? service?["provider"]) is null)
            {
                throw new CliException($"service \"{key}\" has neither an image nor a build: give it one");
            }

            Check("services", (service!["depends_on"]?.AsObject() ?? []).Select(entry => entry.Key));
            Check("networks", (service["networks"]?.AsObject() ?? []).Select(entry => entry.Key).Except(["default"]));
            foreach (var section in (string[])["volumes", "secrets", "configs"])
            {
                Check(section, (service[section]?.AsArray() ?? []).Where(use => use?["type"]?.ToString() is null or "volume")
                    .Select(use => use?["source"]?.ToString()).OfType<string>());
            }

            void Check(string section, IEnumerable<string> names)
            {
                if (names.FirstOrDefault(name => project.Model[section]?.AsObject().ContainsKey(name) != true) is { } unknown)
                {
                    throw new CliException(
                        $"service \"{key}\" refers to the undefined \"{unknown}\": add it to the top-level \"{section}\"");
                }
            }
        }
    }
}
