using System;
using System.IO;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Build.Framework;
using Microsoft.Build.Utilities;

namespace SwarmNet.Build;

/// <summary>Copies a README with links that work from a package. MSBuild compiles this task itself, for .NET Standard 2.0.</summary>
public sealed class WritePackedReadme : Task
{
    [Required]
    public string Source { get; set; }

    [Required]
    public string Destination { get; set; }

    /// <summary>The repository's folder.</summary>
    [Required]
    public string Root { get; set; }

    /// <summary>Where relative links lead. If it is no web address, a link becomes its text and the path in the repository.</summary>
    public string RepositoryUrl { get; set; } = "";

    public string Commit { get; set; } = "HEAD";

    public override bool Execute()
    {
        var packed = new StringBuilder();
        bool inCode = false;
        foreach (string line in File.ReadLines(Source))
        {
            inCode ^= line.StartsWith("```", StringComparison.Ordinal);
            packed.Append(inCode ? line : Regex.Replace(line, @"\[(?<text>[^\[\]]*)\]\((?<path>[^):# ]+)(?<anchor>#[^) ]*)?\)", Rewrite));
            packed.Append('\n');
        }

        File.WriteAllText(Destination, packed.ToString());
        return true;
    }

    private string Rewrite(Match link)
    {
        string target = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Source), link.Groups["path"].Value));
        string path = target.Substring(Path.GetFullPath(Root).Length).Replace('\\', '/').Trim('/');
        if (!Regex.IsMatch(RepositoryUrl, "^https?://"))
        {
            return $"{link.Groups["text"]} (`{path}`)";
        }

        string repository = Regex.Replace(RepositoryUrl, @"(\.git)?/?$", "");
        return $"[{link.Groups["text"]}]({repository}/blob/{Commit}/{path}{link.Groups["anchor"]})";
    }
}
