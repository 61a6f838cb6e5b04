using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Grammar;

/// <summary>The swarm's names for the objects of a Compose project. Compose allows names that a swarm does not.</summary>
internal static class ProjectNames
{
    private const int MaxDnsLength = 63;
    private const int MaxFileLength = 64;
    private const int HashLength = 6;

    public static string OfService(string project, string key) => Fit(project, key.Replace('.', '-'), MaxDnsLength);

    public static string OfNetwork(string project, string key) => Fit(project, key, MaxDnsLength);

    /// <summary>For a secret or a config.</summary>
    public static string OfFile(string project, string key) => Fit(project, key, MaxFileLength);

    /// <summary>A key that is too long, or ends in punctuation, ends in its hash instead. The project's name stays whole.</summary>
    private static string Fit(string project, string key, int maxLength)
    {
        var name = $"{project}_{key}";
        var room = maxLength - $"{project}_-".Length - HashLength;
        var isValid = name.Length <= maxLength && char.IsAsciiLetterOrDigit(name[^1]);
        if (isValid || room < 0)
        {
            return name;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
        return $"{project}_{key[..Math.Min(room, key.Length)]}-{hash[..HashLength]}";
    }
}
