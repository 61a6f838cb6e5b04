using System.Globalization;

namespace SwarmNet.Engine.Containers;

/// <summary>What a container on the default bridge is told in its environment of one that it is linked to; as in Docker (moby <c>daemon/links</c>).</summary>
internal static class LinkVariables
{
    /// <summary>The variables.</summary>
    /// <param name="name">The container that has the link.</param>
    /// <param name="alias">What it calls the other one.</param>
    /// <param name="other">The other one, which runs.</param>
    public static IEnumerable<string> Of(string name, string alias, ContainerRecord other)
    {
        var prefix = alias.ToUpperInvariant().Replace('-', '_');
        var address = other.Endpoints[0].Addresses[0].Split('/')[0];
        var ports = other.ExposedPorts.Select(port => port.Split('/')).OrderBy(port => int.Parse(port[0], CultureInfo.InvariantCulture)).Select(port => (Number: port[0], Protocol: port[1])).ToList();
        foreach (var (number, protocol) in ports)
        {
            var (url, port) = ($"{protocol}://{address}:{number}", $"{prefix}_PORT_{number}_{protocol.ToUpperInvariant()}");
            if (number == ports[0].Number && protocol == ports[0].Protocol)
            {
                yield return $"{prefix}_PORT={url}";
            }

            yield return $"{port}={url}";
            yield return $"{port}_ADDR={address}";
            yield return $"{port}_PORT={number}";
            yield return $"{port}_PROTO={protocol}";
        }

        yield return $"{prefix}_NAME=/{name}/{alias}";
        foreach (var variable in other.Environment.Where(v => v.Contains('=', StringComparison.Ordinal) && ContainerEnvironment.Name(v) is not ("HOME" or "PATH")))
        {
            yield return $"{prefix}_ENV_{variable}";
        }
    }
}
