using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm init</c>, <c>join</c>, <c>leave</c> and the other commands on the cluster itself.</summary>
internal static class SwarmCommands
{
    public static Command[] All =>
    [
        new Command
        {
            Use = "ca [OPTIONS]", Short = "Display and rotate the root CA", Flags = SwarmFlags.Ca, Run = Ca,
        },
        new Command
        {
            Use = "init [OPTIONS]", Short = "Initialize a swarm", Flags = SwarmFlags.Init, Run = Init,
            Example = "{0} init --advertise-addr 10.0.0.1\n{0} init --advertise-addr eth1 --autolock",
        },
        new Command
        {
            Use = "join [OPTIONS] HOST:PORT", Short = "Join a swarm as a node and/or manager",
            Flags = SwarmFlags.Join, Run = Join, Example = "{0} join --token SWMTKN-1-... 10.0.0.1:2377",
        },
        new Command
        {
            Use = "join-token [OPTIONS] (worker|manager)", Short = "Manage join tokens",
            Flags = SwarmFlags.JoinToken, Run = JoinToken, Example = "{0} join-token -q worker", Complete = _ => ["worker", "manager"],
        },
        new Command
        {
            Use = "leave [OPTIONS]", Short = "Leave the swarm", Flags = SwarmFlags.Leave, Run = Leave,
        },
        new Command { Use = "unlock", Short = "Unlock swarm", Run = Unlock },
        new Command
        {
            Use = "unlock-key [OPTIONS]", Short = "Manage the unlock key", Flags = SwarmFlags.UnlockKey, Run = UnlockKey,
        },
        new Command
        {
            Use = "update [OPTIONS]", Short = "Update the swarm", Flags = SwarmFlags.Update, Run = Update,
            Example = "{0} update --task-history-limit 3",
        },
    ];

    private static string Verb(Invocation invocation) => invocation.Context.ProgramName == "swarm" ? "swarm" : invocation.Context.ProgramName + " swarm";

    private static int Init(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var request = new SwarmInitParameters
        {
            ListenAddr = flags.Text("listen-addr"),
            AdvertiseAddr = flags.Text("advertise-addr"),
            DataPathAddr = flags.Text("data-path-addr"),
            DataPathPort = (uint)flags.UInt("data-path-port"),
            ForceNewCluster = flags.IsSet("force-new-cluster"),
            Spec = SwarmSpec.New(flags),
            AutoLockManagers = flags.IsSet("autolock"),
            Availability = Availability(flags),
            DefaultAddrPool = [.. flags.List("default-addr-pool").SelectMany(pool => pool.Split(','))],
            SubnetSize = (uint)flags.UInt("default-addr-pool-mask-length"),
        };
        Json nodeId;
        try
        {
            nodeId = client.Post("/swarm/init", request, EngineJson.Default.SwarmInitParameters);
        }
        catch (EngineException error) when (error.Message.Contains("could not choose an IP address to advertise", StringComparison.Ordinal)
            || error.Message.Contains("could not find the system's IP address", StringComparison.Ordinal))
        {
            // Only Docker's daemon leaves the hint to its client.
            const string Hint = " - specify one with --advertise-addr";
            throw new CliException(CommandRunner.Describe(error).Replace(Hint, "", StringComparison.Ordinal) + Hint);
        }

        var id = nodeId.Text() ?? "";
        invocation.Out.WriteLine($"Swarm initialized: current node ({id}) is now a manager.\n");
        PrintJoinCommand(invocation, id, worker: true, manager: false);
        invocation.Out.WriteLine($"To add a manager to this swarm, run '{Verb(invocation)} join-token manager' and follow the instructions.");
        if (!flags.IsSet("wireguard") && client.Get<EngineSwarm>("/swarm").Spec.Labels.ValueOf(KnownLabels.WireGuard.Name) == "true")
        {
            invocation.Error.WriteLine("This host has a public address, so nodes connect over WireGuard. Open 2377/tcp and 7945/udp.");
        }

        if (flags.IsSet("autolock"))
        {
            PrintUnlockCommand(invocation, client.Get<SwarmUnlockResponse>("/swarm/unlockkey").UnlockKey);
        }

        return 0;
    }

    private static int Join(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var request = new SwarmJoinParameters
        {
            ListenAddr = flags.Text("listen-addr"),
            AdvertiseAddr = flags.Text("advertise-addr"),
            DataPathAddr = flags.Text("data-path-addr"),
            RemoteAddrs = [invocation.Args[0]],
            JoinToken = flags.Text("token") == "-" ? ReadToken(invocation.Context) : flags.Text("token"),
            Availability = Availability(flags),
        };
        client.Post("/swarm/join", request, EngineJson.Default.SwarmJoinParameters);
        var swarm = client.Get<EngineInfo>("/info").Swarm;
        invocation.Out.WriteLine($"This node joined a swarm as a {(swarm.ControlAvailable ? "manager" : "worker")}.");
        foreach (var fault in new[] { swarm.Admission, swarm.FormerManagers }.Where(text => text.Length > 0))
        {
            invocation.Out.Flush();
            invocation.Context.Error.WriteLine($"WARNING: {fault}");
        }

        return 0;
    }

    private static string Availability(FlagSet flags)
    {
        if (!flags.Changed("availability"))
        {
            return "";
        }

        var text = flags.Text("availability").ToLowerInvariant();
        return text is "active" or "pause" or "drain"
            ? text
            : throw new CliException($"invalid availability \"{flags.Text("availability")}\", only active, pause and drain are supported");
    }

    private static int Leave(Invocation invocation)
    {
        invocation.Context.Client.Post(invocation.Flags.IsSet("force") ? "/swarm/leave?force=1" : "/swarm/leave");
        invocation.Out.WriteLine("Node left the swarm.");
        return 0;
    }

    private static int JoinToken(Invocation invocation)
    {
        var role = invocation.Args[0];
        if (role is not ("worker" or "manager"))
        {
            throw new CliException($"unknown role {role}");
        }

        var client = invocation.Context.Client;
        var quiet = invocation.Flags.IsSet("quiet");
        var worker = role == "worker";
        var swarm = client.Get<EngineSwarm>("/swarm");
        if (invocation.Flags.IsSet("rotate"))
        {
            Post(client, swarm.Answer.RawSpec(), swarm, rotateWorker: worker, rotateManager: !worker);
            if (!quiet)
            {
                invocation.Out.WriteLine($"Successfully rotated {role} join token.\n");
            }
        }

        if (quiet)
        {
            invocation.Out.WriteLine(worker ? JoinTokens(invocation).Worker : JoinTokens(invocation).Manager);
            return 0;
        }

        PrintJoinCommand(invocation, client.Get<EngineInfo>("/info").Swarm.NodeID, worker, !worker);
        return 0;
    }

    private static JoinTokens JoinTokens(Invocation invocation) => invocation.Context.Client.Get<EngineSwarm>("/swarm").JoinTokens
        ?? throw new CliException("join tokens are shown to the role admin alone: 'swarm access whoami' tells yours");

    internal static void PrintJoinCommand(Invocation invocation, string nodeId, bool worker, bool manager)
    {
        var client = invocation.Context.Client;
        var address = client.Get<EngineNode>($"/nodes/{nodeId}").ManagerAddress;
        var tokens = JoinTokens(invocation);
        if (address.Length == 0)
        {
            return;
        }

        if (worker)
        {
            invocation.Out.WriteLine(JoinCommand(invocation, "worker", tokens.Worker, address));
        }

        if (manager)
        {
            invocation.Out.WriteLine(JoinCommand(invocation, "manager", tokens.Manager, address));
        }
    }

    internal static string JoinCommand(Invocation invocation, string role, string token, string address) =>
        $"To add a {role} to this swarm, run the following command:\n\n    {Verb(invocation)} join --token {token} {address}\n";

    private static int Update(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (!flags.All.Any(flag => flags.Changed(flag.Name)))
        {
            HelpWriter.Write(invocation.Out, invocation.Path, invocation.Command, flags, invocation.Context.Width);
            return 0;
        }

        var client = invocation.Context.Client;
        var swarm = client.Get<EngineSwarm>("/swarm");
        var wasLocked = swarm.Spec.EncryptionConfig?.AutoLockManagers == true;
        var isLocked = wasLocked;
        var changed = SpecEdit.Change(swarm.Answer.RawSpec(), EngineJson.Default.Spec, spec =>
        {
            SwarmSpec.Merge(spec, flags);
            isLocked = spec.EncryptionConfig?.AutoLockManagers == true;
        });
        Post(client, changed, swarm);
        invocation.Out.WriteLine("Swarm updated.");
        if (isLocked && !wasLocked)
        {
            PrintUnlockCommand(invocation, client.Get<SwarmUnlockResponse>("/swarm/unlockkey").UnlockKey);
        }

        return 0;
    }

    private static void Post(
        EngineClient client, JsonNode spec, EngineSwarm swarm,
        bool rotateWorker = false, bool rotateManager = false, bool rotateUnlockKey = false) =>
        client.Post(
            $"/swarm/update?rotateManagerToken={Word(rotateManager)}&rotateManagerUnlockKey={Word(rotateUnlockKey)}"
            + $"&rotateWorkerToken={Word(rotateWorker)}&version={swarm.Version?.Index ?? 0}",
            spec);

    private static string Word(bool value) => value ? "true" : "false";

    private static int UnlockKey(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var quiet = invocation.Flags.IsSet("quiet");
        if (invocation.Flags.IsSet("rotate"))
        {
            var swarm = client.Get<EngineSwarm>("/swarm");
            if (swarm.Spec.EncryptionConfig?.AutoLockManagers != true)
            {
                throw new CliException("cannot rotate because autolock is not turned on");
            }

            Post(client, swarm.Answer.RawSpec(), swarm, rotateUnlockKey: true);
            if (!quiet)
            {
                invocation.Out.WriteLine("Successfully rotated manager unlock key.");
            }
        }

        string key;
        try
        {
            key = client.Get<SwarmUnlockResponse>("/swarm/unlockkey").UnlockKey;
        }
        catch (EngineException error)
        {
            throw new CliException($"could not fetch unlock key: {CommandRunner.Describe(error)}");
        }

        if (key.Length == 0)
        {
            throw new CliException("no unlock key is set");
        }

        if (quiet)
        {
            invocation.Out.WriteLine(key);
        }
        else
        {
            PrintUnlockCommand(invocation, key);
        }

        return 0;
    }

    private static void PrintUnlockCommand(Invocation invocation, string key)
    {
        if (key.Length > 0)
        {
            invocation.Out.WriteLine(
                $"To unlock a swarm manager after it restarts, run the `{Verb(invocation)} unlock`\ncommand and provide the following key:\n\n    {key}\n\n"
                + "Remember to store this key in a password manager, since without it you\nwill not be able to restart the manager.");
        }
    }

    private static int Unlock(Invocation invocation)
    {
        var client = invocation.Context.Client;
        switch (client.Get<EngineInfo>("/info").Swarm.LocalNodeState)
        {
            case "inactive" or "":
                throw new CliException("Error: This node is not part of a swarm");
            case "locked":
                break;
            default:
                throw new CliException("Error: swarm is not locked");
        }

        client.Post("/swarm/unlock", new SwarmUnlockParameters { UnlockKey = ReadUnlockKey(invocation) }, EngineJson.Default.SwarmUnlockParameters);
        return 0;
    }

    /// <summary>Asks for the key, which a terminal does not show, or takes the first line of standard input.</summary>
    internal static string ReadUnlockKey(Invocation invocation)
    {
        using var hidden = TerminalMode.Hidden();
        if (invocation.Context.InputIsTerminal)
        {
            invocation.Out.Write("Please enter unlock key: ");
            invocation.Out.Flush();
        }

        return BoundedInput.Line(invocation.Context).Trim();
    }

    private static int Ca(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var swarm = client.Get<EngineSwarm>("/swarm");
        if (!flags.IsSet("rotate"))
        {
            foreach (var name in (ReadOnlySpan<string>)["ca-cert", "ca-key", "cert-expiry", "external-ca"])
            {
                if (flags.Changed(name))
                {
                    throw new CliException($"`--{name}` flag requires the `--rotate` flag to update the CA");
                }
            }

            return PrintRoot(invocation, swarm);
        }

        if (flags.Changed("ca-key") && !flags.Changed("ca-cert"))
        {
            throw new CliException("the --ca-key flag requires that a --ca-cert flag and an external-ca flag with a url and protocol be provided as well");
        }

        var changed = SpecEdit.Change(swarm.Answer.RawSpec(), EngineJson.Default.Spec, spec =>
        {
            SwarmSpec.MergeCa(spec, flags);
            var ca = spec.CAConfig ??= new();
            ca.SigningCACert = flags.Changed("ca-cert") ? BoundedInput.Text(flags.Text("ca-cert")) : null;
            ca.SigningCAKey = flags.Changed("ca-key") ? BoundedInput.Text(flags.Text("ca-key")) : null;
            ca.ForceRotate = flags.Changed("ca-cert") ? ca.ForceRotate : (ca.ForceRotate ?? 0) + 1;
        });
        Post(client, changed, swarm);
        if (flags.IsSet("detach"))
        {
            return 0;
        }

        Progress.RootRotation.Wait(invocation.Context, flags.IsSet("quiet"));
        return flags.IsSet("quiet") ? 0 : PrintRoot(invocation, client.Get<EngineSwarm>("/swarm"));
    }

    private static int PrintRoot(Invocation invocation, EngineSwarm swarm)
    {
        var root = swarm.TLSInfo.TrustRoot ?? "";
        if (root.Length == 0)
        {
            throw new CliException("No CA information available");
        }

        invocation.Out.WriteLine(root.Trim());
        return 0;
    }

    private static string ReadToken(CliContext context)
    {
        using var input = context.OpenInput();
        return System.Text.Encoding.UTF8.GetString(BoundedInput.Bytes(input, "the token", maxBytes: 4096)).Trim();
    }
}
