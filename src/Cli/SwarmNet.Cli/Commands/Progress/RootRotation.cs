using System.Security.Cryptography;
using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Waits until every node trusts and uses a new root certificate (<c>swarm ca --rotate</c>).</summary>
internal static class RootRotation
{
    private const string Digest = "desired root digest";
    private const string Certificates = "  rotated TLS certificates";
    private const string Roots = "  rotated CA certificates";

    public static void Wait(CliContext context, bool quiet)
    {
        var display = new ProgressDisplay(context, quiet);
        display.Show(Digest, "");
        display.Show(Certificates, "");
        display.Show(Roots, " ");
        if (!Convergence.Wait(context, Step))
        {
            display.Message("Operation continuing in background.");
            display.Message($"Use `{context.ProgramName} node ls` to check progress.");
            if (!context.IsDocker)
            {
                throw new CliException("", 130);
            }
        }

        bool Step()
        {
            var swarm = context.Client.Get<EngineSwarm>("/swarm");
            return Show(display, swarm.TLSInfo, context.Client.GetAll<EngineNode>("/nodes"), swarm.RootRotationInProgress);
        }
    }

    /// <summary>True when all is done. While the root rotates, the one that the swarm names is still the old one.</summary>
    private static bool Show(ProgressDisplay display, TLSInfo wanted, List<EngineNode> nodes, bool rotates)
    {
        int certificates = 0, roots = 0;
        foreach (var info in nodes.Select(node => node.Description?.TLSInfo ?? new()))
        {
            if (info.HasIssuerOf(wanted))
            {
                certificates++;
            }

            if (!rotates && info.TrustRoot == wanted.TrustRoot)
            {
                roots++;
            }
        }

        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(wanted.TrustRoot ?? ""));
        display.Show(Digest, $"sha256:{Convert.ToHexStringLower(digest)}");
        display.Show(Certificates, $"{certificates}/{nodes.Count} nodes", certificates, nodes.Count);
        display.Show(Roots, $"{roots}/{nodes.Count} nodes", roots, nodes.Count);
        return certificates == nodes.Count && roots == nodes.Count;
    }
}
