using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Firewall;

/// <summary>
/// Stores what was open on a host before an upgrade or a migration, and must not be closed by it. The file exists from a daemon's first
/// start on, so a used state folder without one is from an earlier release. Not thread-safe.
/// </summary>
internal sealed class KeptOpen
{
    private readonly string? _path;
    private readonly NodeProblems _problems;
    private KeptOpenFile _file;
    private KeptOpenFile? _saved;

    /// <param name="path">Null to store nothing.</param>
    /// <param name="hasRunBefore">Whether a daemon has used the state folder before.</param>
    /// <param name="problems">Gets a failure to save.</param>
    /// <param name="logger">Gets a damage of the file.</param>
    public KeptOpen(string? path, bool hasRunBefore, NodeProblems problems, ILogger logger)
    {
        const string Loss = "The ports that are published now stay open, as after an upgrade.";
        (_path, _problems) = (path, problems);
        _saved = path is null ? null : DurableFile.Read(path, Parse, logger, Loss);
        _file = _saved ?? new(IsInheriting: hasRunBefore, [], [], hasRunBefore ? ReadBridgesAndTunnels() : []);
        Ports = [.. _file.Ports.Select(HostPort.Parse).OfType<HostPort>()];
        Exempt = [.. _file.Exempt.Select(HostPort.Parse).OfType<HostPort>()];
        Save();
    }

    /// <summary>Whether the host does not know all the ports yet that its swarm had at the upgrade or migration.</summary>
    public bool IsInheriting
    {
        get => _file.IsInheriting;
        set => _file = _file with { IsInheriting = value };
    }

    /// <summary>Single ports that the firewall's default does not close.</summary>
    public HashSet<HostPort> Ports { get; }

    /// <summary>Those of them that no rule of ours could keep open at the time, so that they pass by all input rules.</summary>
    public HashSet<HostPort> Exempt { get; }

    /// <summary>The bridges and tunnels that the host goes on routing. They never change.</summary>
    public IReadOnlyList<string> Links => _file.Links;

    /// <summary>Writes what has changed. A failure is reported, and the next call tries again.</summary>
    public void Save()
    {
        Exempt.IntersectWith(Ports);
        _file = _file with { Ports = TextsOf(Ports), Exempt = TextsOf(Exempt) };
        if (_path is null || (_saved?.IsInheriting == _file.IsInheriting
            && _saved.Ports.SequenceEqual(_file.Ports) && _saved.Exempt.SequenceEqual(_file.Exempt)))
        {
            return;
        }

        try
        {
            DurableFile.Replace(_path, JsonSerializer.SerializeToUtf8Bytes(_file, KeptOpenJson.Default.KeptOpenFile), DurableFile.Public);
            _saved = _file;
            _problems.Set(_path);
        }
        catch (IOException e)
        {
            _problems.Set(_path, new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Storage,
                Subject = _path,
                Text = $"it cannot be written, so the next start may keep other ports open: {e.Message}",
                Remedy = "free disk space, and restart the daemon",
                IsWarning = true,
            });
        }
    }

    private static List<string> TextsOf(HashSet<HostPort> ports) => [.. ports.Select(port => $"{port}").Order(StringComparer.Ordinal)];

    private static KeptOpenFile? Parse(byte[] json) => JsonSerializer.Deserialize(json, KeptOpenJson.Default.KeptOpenFile);

    private static List<string> ReadBridgesAndTunnels()
    {
        using var host = Rtnetlink.Open();
        var links = host.GetLinks().Where(link => link.IsUp && InputGate.Judges(link) && !ForwardingGuard.IsCard(link));
        return [.. links.Select(link => link.Name)];
    }
}

internal sealed record KeptOpenFile(
    bool IsInheriting, IReadOnlyList<string> Ports, IReadOnlyList<string> Exempt, IReadOnlyList<string> Links);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true, WriteIndented = true)]
[JsonSerializable(typeof(KeptOpenFile))]
internal sealed partial class KeptOpenJson : JsonSerializerContext;
