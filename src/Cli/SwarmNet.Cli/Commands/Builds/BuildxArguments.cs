namespace SwarmNet.Cli.Commands;

/// <summary>
/// Passes build arguments to buildx through its environment, because every user of the machine can read a command line. Pure.
/// </summary>
internal static class BuildxArguments
{
    // These would change what the docker command itself does, and none of them is a password.
    private static readonly string[] s_ownNames = ["PATH", "HOME", "USERPROFILE", "TMPDIR", "TMP", "TEMP", "SSH_AUTH_SOCK", "GODEBUG"];
    private static readonly string[] s_ownPrefixes = ["DOCKER_", "BUILDX_", "BUILDKIT_", "XDG_", "LD_", "DYLD_", "SSL_CERT_"];

    /// <param name="arguments">Each is <c>NAME=VALUE</c>, or a name whose value is in the environment already.</param>
    public static (List<string> Flags, Dictionary<string, string> Variables) Of(IEnumerable<string> arguments)
    {
        List<string> flags = [];
        Dictionary<string, string> variables = [];
        foreach (var argument in arguments)
        {
            if (argument.Split('=', 2) is [{ Length: > 0 } name, { Length: > 0 } value] && !SteersDocker(name.ToUpperInvariant()))
            {
                variables[name] = value;
                flags.Add($"--build-arg={name}");
            }
            else
            {
                flags.Add($"--build-arg={argument}");
            }
        }

        return (flags, variables);
    }

    private static bool SteersDocker(string name) => s_ownNames.Contains(name)
        || (Array.Exists(s_ownPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal))
            && !name.Contains("PASS", StringComparison.Ordinal) && !name.Contains("TOKEN", StringComparison.Ordinal));
}
