using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;

namespace SwarmNet.Cli.Commands;

/// <summary>Who one is at registries: <c>login</c> and <c>logout</c>.</summary>
internal static class RegistryCommands
{
    public static Command Login => new()
    {
        Use = "login [OPTIONS] [SERVER]",
        Short = "Authenticate to a registry",
        Long = "Authenticate to a registry.\nDefaults to Docker Hub if no server is specified.",
        Flags = ImageFlags.Login,
        Run = LogIn,
        Example = "{0} login --username ann --password-stdin registry.example:5000 < password.txt",
    };

    public static Command Logout => new()
    {
        Use = "logout [SERVER]",
        Short = "Log out from a registry",
        Long = "Log out from a registry.\nIf no server is specified, the default is Docker Hub.",
        Run = LogOut,
    };

    private static int LogIn(Invocation invocation)
    {
        var (flags, error) = (invocation.Flags, invocation.Context.Error);
        var (user, password) = (flags.Text("username").Trim(), flags.Text("password"));
        if (flags.Changed("password"))
        {
            error.WriteLine("WARNING! Using --password via the CLI is insecure. Use --password-stdin.");
            if (flags.IsSet("password-stdin"))
            {
                throw new CliException("--password and --password-stdin are mutually exclusive");
            }
        }

        var config = invocation.Context.EngineChoice.Config;
        var store = new CredentialStore(config);
        var key = CredentialStore.Key(invocation.Args.Count > 0 ? invocation.Args[0] : "");
        if (flags.IsSet("password-stdin"))
        {
            using var input = invocation.Context.OpenInput();
            password = user.Length > 0
                ? BoundedInput.Text(input, "STDIN").TrimEnd('\n', '\r')
                : throw new CliException("Must provide --username with --password-stdin");
        }

        var known = user.Length + password.Length == 0 ? store.Find(key) : null;
        if (known is not null)
        {
            invocation.Out.WriteLine("Authenticating with existing credentials...");
        }

        var credentials = known ?? Ask(invocation, key, user, password);
        var answer = invocation.Context.Client.Post("/auth", credentials, EngineJson.Default.AuthConfig).Read<AuthResponse>();
        if (answer.IdentityToken is { Length: > 0 } token)
        {
            (credentials.Password, credentials.IdentityToken) = ("", token);
        }

        if (store.IsPlain(key) && known is null)
        {
            error.WriteLine($"WARNING! Your password will be stored unencrypted in {config.FilePath}.\nConfigure a credential helper to remove this warning. See\n"
                + "https://docs.docker.com/engine/reference/commandline/login/#credentials-store\n");
        }

        store.Store(credentials);
        invocation.Out.WriteLine(answer.Status);
        return 0;
    }

    private static AuthConfig Ask(Invocation invocation, string key, string user, string password)
    {
        if ((user.Length == 0 || password.Length == 0) && !invocation.Context.InputIsTerminal)
        {
            throw new CliException("Error: Cannot perform an interactive login from a non TTY device");
        }

        if (user.Length == 0)
        {
            user = Prompt(invocation, "Username: ");
        }

        if (password.Length == 0)
        {
            using var hidden = TerminalMode.Hidden();
            password = Prompt(invocation, "Password: ");
        }

        return user.Length > 0 && password.Length > 0 ? new AuthConfig { Username = user, Password = password, ServerAddress = key }
            : throw new CliException("Error: Non-null Username Required");
    }

    private static string Prompt(Invocation invocation, string text)
    {
        invocation.Out.Write(text);
        invocation.Out.Flush();
        return BoundedInput.Line(invocation.Context).Trim();
    }

    private static int LogOut(Invocation invocation)
    {
        var key = CredentialStore.Key(invocation.Args.Count > 0 ? invocation.Args[0] : "");
        invocation.Out.WriteLine(
            new CredentialStore(invocation.Context.EngineChoice.Config).Erase(key) ? $"Removing login credentials for {key}" : $"Not logged in to {key}");
        return 0;
    }
}
