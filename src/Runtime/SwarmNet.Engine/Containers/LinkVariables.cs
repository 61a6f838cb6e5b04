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
        var ports = other.ExposedPorts.Select(port => port.Split('/'))
            .Select(port => (Number: int.Parse(port[0], CultureInfo.InvariantCulture), Protocol: port[1]))
            .OrderBy(port => port.Protocol != "tcp").ThenBy(port => port.Protocol, StringComparer.Ordinal).ThenBy(port => port.Number)
            .ToList();
        var rangeStart = 0;
        foreach (var (index, (number, protocol)) in ports.Index())
        {
            var (url, port) = ($"{protocol}://{address}:{number}", Port(number, protocol));
            if (index == 0)
            {
                yield return $"{prefix}_PORT={url}";
            }

            yield return $"{port}={url}";
            yield return $"{port}_ADDR={address}";
            yield return $"{port}_PORT={number}";
            yield return $"{port}_PROTO={protocol}";
            if (index + 1 < ports.Count && ports[index + 1] == (number + 1, protocol))
            {
                continue;
            }

            // Consecutive ports are also described as a range, under the name of the first.
            if (rangeStart < index)
            {
                var first = ports[rangeStart].Number;
                yield return $"{Port(first, protocol)}_START={protocol}://{address}:{first}";
                yield return $"{Port(first, protocol)}_PORT_START={first}";
                yield return $"{Port(first, protocol)}_END={url}";
                yield return $"{Port(first, protocol)}_PORT_END={number}";
            }

            rangeStart = index + 1;
        }

        yield return $"{prefix}_NAME=/{name}/{alias}";
        foreach (var variable in other.Environment.Where(v => v.Contains('=', StringComparison.Ordinal) && ContainerEnvironment.Name(v) is not ("HOME" or "PATH")))
        {
            yield return $"{prefix}_ENV_{variable}";
        }

        string Port(int number, string protocol) => $"{prefix}_PORT_{number}_{protocol.ToUpperInvariant()}";
    }
}
