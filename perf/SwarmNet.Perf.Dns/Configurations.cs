namespace SwarmNet.Perf.Dns;

/// <summary>How each server is started: one worker, no log of questions, no rate limit, no DNSSEC, minimal answers, room for 10,000 open questions.</summary>
internal static class Configurations
{
    private static string Here => Environment.CurrentDirectory;

    /// <summary>Writes the server's file into the current folder; its command line.</summary>
    public static string Prepare(string name, string address, Role role) => name switch
    {
        "dnsmasq" => $"dnsmasq -k -C /dev/null --user=root --pid-file= --log-facility=- --no-resolv --no-hosts --bind-interfaces --listen-address={address} --cache-size=10000 "
            + (role == Role.Zone ? $"--addn-hosts='{Here}/hosts' {EachZone(static zone => $"--local=/{zone}/ ")}"
                : $"--server={Upstream.EndPoint.Address} --dns-forward-max=10000 --fast-dns-retry"),
        "unbound" => "unbound -d -p -c " + Write(name, $"""
            server:
              interface: {address}
              num-threads: 1
              username: ""
              chroot: ""
              directory: "{Here}"
              use-syslog: no
              verbosity: 0
              module-config: iterator
              do-not-query-localhost: no
              so-rcvbuf: 4m
              outgoing-range: 16000
              num-queries-per-thread: 10000
            {(role == Role.Zone ? "include: local-data" : $"forward-zone:\n  name: .\n  forward-addr: {Upstream.EndPoint.Address}")}
            """),
        "bind9" => "named -f -4 -n 1 -c " + Write(name, $$"""
            options {
              directory "{{Here}}"; pid-file none; session-keyfile none; listen-on { {{address}}; };
              dnssec-validation no; minimal-responses yes; notify no; recursive-clients 10000;
              {{(role == Role.Zone ? "recursion no;" : $"forward only; forwarders {{ {Upstream.EndPoint.Address}; }};")}}
            };
            controls { };
            logging { channel errors { stderr; severity error; }; category default { errors; }; };
            {{(role == Role.Zone ? EachZone(static zone => $"zone \"{zone}\" {{ type primary; file \"{zone}.zone\"; }};\n") : "")}}
            """),
        "knot" => "knotd -c " + Write(name, $"""
            server:
              listen: {address}@53
              rundir: "{Here}"
              udp-workers: 1
              tcp-workers: 1
              background-workers: 1
            database:
              storage: "{Here}"
            zone:
            {EachZone(static zone => $"  - domain: {zone}\n    storage: \"{Here}\"\n")}
            """),
        "nsd" => "nsd -d -c " + Write(name, $"""
            server:
              ip-address: {address}
              server-count: 1
              username: ""
              zonesdir: "{Here}"
              xfrdir: "{Here}"
              database: ""
              pidfile: ""
              xfrdfile: ""
              zonelistfile: zone.list
              minimal-responses: yes
              rrl-ratelimit: 0
              rrl-whitelist-ratelimit: 0
            remote-control:
              control-enable: no
            {EachZone(static zone => $"zone:\n  name: {zone}\n  zonefile: {zone}.zone\n")}
            """),
        _ => $"dotnet '{typeof(OurServer).Assembly.Location}' serve {name} {address} {role}",
    };

    private static string EachZone(Func<string, string> text) => string.Concat(Names.Zones.Select(text));

    private static string Write(string name, string text)
    {
        File.WriteAllText(name + ".conf", text + "\n");
        return $"'{Here}/{name}.conf'";
    }
}
