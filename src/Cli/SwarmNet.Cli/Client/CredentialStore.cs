using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Client;

/// <summary>
/// What <c>docker login</c> keeps: in the file config.json, or by a program <c>docker-credential-NAME</c> where that file names one (<c>credsStore</c>, or
/// <c>credHelpers</c> for single registries). Its protocol is that of github.com/docker/docker-credential-helpers.
/// </summary>
internal sealed class CredentialStore(DockerConfig config)
{
    /// <summary>Docker Hub, under which name clients have always kept it.</summary>
    public const string DockerHub = "https://index.docker.io/v1/";

    private const string TokenUser = "<token>";

    private readonly Json _file = config.Read();

    /// <summary>The key of the registry that an address or the first part of an image's name stands for.</summary>
    public static string Key(string server)
    {
        var host = server[(server.IndexOf("://", StringComparison.Ordinal) is var scheme and >= 0 ? scheme + 3 : 0)..].Split('/')[0];
        return host is "" or "docker.io" or "index.docker.io" or "registry-1.docker.io" ? DockerHub : host;
    }

    /// <summary>Whether a password would stand in the file as it is.</summary>
    public bool IsPlain(string key) => Helper(key).Length == 0;

    /// <summary>The credentials for a registry; null when there are none.</summary>
    public AuthConfig? Find(string key)
    {
        if (Helper(key) is { Length: > 0 } helper)
        {
            var (code, said) = Run(helper, "get", key);
            if (code != 0)
            {
                return said.Contains("credentials not found", StringComparison.Ordinal) ? null : throw new CliException($"error getting credentials - {helper}: {said}");
            }

            var found = Json.Parse(said);
            return found.Text("Username") == TokenUser
                ? new AuthConfig { IdentityToken = found.Text("Secret"), ServerAddress = key }
                : new AuthConfig { Username = found.Text("Username"), Password = found.Text("Secret"), ServerAddress = key };
        }

        // Older clients wrote the whole address.
        var entry = _file.Properties("auths").Find(auth => auth.Name == key || Key(auth.Name) == key)?.Value;
        var pair = Encoding.UTF8.GetString(Convert.FromBase64String(entry?.Text("auth") ?? "")).Split(':', 2);
        var token = entry?.Text("identitytoken") ?? "";
        return pair.Length < 2 && token.Length == 0 ? null
            : new AuthConfig { Username = pair[0], Password = pair.ElementAtOrDefault(1), IdentityToken = token.Length > 0 ? token : null, ServerAddress = key };
    }

    /// <summary>The keys of all registries that the file names.</summary>
    public IEnumerable<string> Keys() =>
        _file.Properties("auths").Concat(_file.Properties("credHelpers")).Select(entry => Key(entry.Name)).Distinct();

    /// <summary>Keeps credentials for <see cref="AuthConfig.ServerAddress"/>.</summary>
    public void Store(AuthConfig credentials)
    {
        var key = credentials.ServerAddress ?? DockerHub;
        var hasToken = !string.IsNullOrEmpty(credentials.IdentityToken);
        if (Helper(key) is { Length: > 0 } helper)
        {
            var (code, said) = Run(helper, "store", new JsonObject
            {
                ["ServerURL"] = key,
                ["Username"] = hasToken ? TokenUser : credentials.Username,
                ["Secret"] = hasToken ? credentials.IdentityToken : credentials.Password,
            }.ToJsonString());
            if (code != 0)
            {
                throw new CliException($"error storing credentials - {helper}: {said}");
            }

            Change(auths => auths[key] = new JsonObject());
            return;
        }

        var entry = new JsonObject { ["auth"] = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.Username}:{(hasToken ? "" : credentials.Password)}")) };
        if (hasToken)
        {
            entry["identitytoken"] = credentials.IdentityToken;
        }

        Change(auths => auths[key] = entry);
    }

    /// <summary>Forgets a registry's credentials; false when there are none.</summary>
    public bool Erase(string key)
    {
        if (Helper(key) is { Length: > 0 } helper)
        {
            if (Find(key) is null)
            {
                return false;
            }

            var (code, said) = Run(helper, "erase", key);
            if (code != 0)
            {
                throw new CliException($"error erasing credentials - {helper}: {said}");
            }
        }

        var names = _file.Properties("auths").Where(auth => Key(auth.Name) == key).Select(auth => auth.Name).ToList();
        if (names.Count > 0)
        {
            Change(auths => names.ForEach(name => auths.Remove(name)));
        }

        return names.Count > 0 || !IsPlain(key);
    }

    private static (int Code, string Said) Run(string helper, string action, string input)
    {
        try
        {
            using var process = Programs.Start(new ProcessStartInfo(helper, [action]) { RedirectStandardInput = true, RedirectStandardOutput = true });
            process.StandardInput.Write(input);
            process.StandardInput.Close();
            var said = process.StandardOutput.ReadToEnd().Trim();
            process.WaitForExit();
            return (process.ExitCode, said);
        }
        catch (Win32Exception)
        {
            throw new CliException($"the credential helper {helper}, which config.json names, is not installed");
        }
    }

    private string Helper(string key)
    {
        var name = _file.At("credHelpers").Text(key) is { Length: > 0 } own ? own : _file.Text("credsStore");
        return name.Length > 0 ? "docker-credential-" + name : "";
    }

    private void Change(Action<JsonObject> change)
    {
        var whole = _file.Exists ? _file.ToNode() : [];
        if (whole["auths"] is not JsonObject auths)
        {
            whole["auths"] = auths = [];
        }

        change(auths);
        config.Write(whole);
    }
}
