using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>Reads the <c>--docker</c> flag of <c>context create</c> and <c>context update</c>.</summary>
internal static class ContextEndpoint
{
    public const string Usage = "The endpoint: host=URL[,ca=FILE,cert=FILE,key=FILE,skip-tls-verify=true], or from=CONTEXT";

    /// <summary>A context that has only this endpoint. Its host and certificates have been checked.</summary>
    public static StoredContext Parse(IEnumerable<string> values, Func<string, StoredContext> find)
    {
        var settings = new Dictionary<string, string>();
        foreach (var pair in values.SelectMany(Csv.Fields))
        {
            var key = KeyValue.Cut(pair, out var value);
            settings[key] = key is not ("from" or "host" or "ca" or "cert" or "key" or "skip-tls-verify")
                ? throw Invalid($"unrecognized config key: {key}")
                : value ?? throw Invalid($"{pair} must be formatted as key=value");
        }

        if (settings.TryGetValue("from", out var other))
        {
            return settings.Count == 1 ? find(other) : throw Invalid("from= cannot be combined with other keys");
        }

        var skipVerify = BooleanText.Parse(settings.GetValueOrDefault("skip-tls-verify", "false"))
            ?? throw Invalid("skip-tls-verify must be true or false");
        var tls = new EngineTls(Given("ca"), Given("cert"), Given("key"), !skipVerify);
        var host = Given("host") ?? throw Invalid("host= is missing");
        if (!EngineHost.TryParse(host, tls, out var parsed, out var error))
        {
            throw Invalid(error);
        }

        Check(tls);

        // Docker's CLI reads the same file, and needs the scheme.
        return StoredContext.Of(host.StartsWith('/') ? parsed.ToString() : host, tls);

        string? Given(string key) => settings.GetValueOrDefault(key)?.OrNull();
    }

    private static void Check(EngineTls tls)
    {
        try
        {
            if (tls.Authority is not null)
            {
                X509Certificate2.CreateFromPem(BoundedInput.Text(tls.Authority)).Dispose();
            }

            if (tls is { Certificate: not null, Key: not null })
            {
                X509Certificate2.CreateFromPem(BoundedInput.Text(tls.Certificate), BoundedInput.Text(tls.Key)).Dispose();
            }
            else if ((tls.Certificate ?? tls.Key) is not null)
            {
                throw Invalid("cert= and key= must be given together");
            }
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException or IOException)
        {
            throw Invalid(error.Message);
        }
    }

    private static CliException Invalid(string why) => new($"unable to create docker endpoint config: {why}");
}
