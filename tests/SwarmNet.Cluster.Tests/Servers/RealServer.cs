namespace SwarmNet.Cluster.Tests.Servers;

/// <summary>A server from Debian's packages, as a Compose project has it. Its scripts run in the service <c>client</c>.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Packages">What the image needs, separated by spaces.</param>
/// <param name="Services">Each service's keys in YAML. The steps of a life act on all but <see cref="Bystander"/>.</param>
/// <param name="Fill">Writes the first data. It is repeated until it succeeds.</param>
/// <param name="Check">Succeeds if that data is there and the cluster works. <c>$WHOLE</c> is empty while a host is missing.</param>
internal sealed record RealServer(string Name, string Packages, Dictionary<string, string> Services, string Fill, string Check)
{
    /// <summary>It runs on while its upstream is replaced.</summary>
    public const string Bystander = "nginx";

    private const string Standby = "deploy: {x-volume-copy-every: 20s, x-volume-failover: 30s, x-volume-copy-freeze: 10s}";
    private const string Etcdctl = "etcdctl --endpoints etcd1:2379,etcd2:2379,etcd3:2379";

    /// <summary>Docker does not tell the addresses of stopped containers, so no takeover can inherit them.</summary>
    public bool BeginsAfterTakeover { get; init; }

    public static RealServer RabbitMq { get; } = new(
        "RabbitMQ",
        "rabbitmq-server amqp-tools erlang-base erlang-asn1 erlang-crypto erlang-eldap erlang-inets erlang-mnesia erlang-os-mon "
        + "erlang-public-key erlang-runtime-tools erlang-ssl erlang-syntax-tools erlang-tools erlang-xmerl",
        new()
        {
            ["rabbit"] = $"""
                command: env HOME=/data RABBITMQ_MNESIA_BASE=/data RABBITMQ_LOGS=- RABBITMQ_ENABLED_PLUGINS_FILE=/data/plugins
                  "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+sbwt none -rabbit loopback_users []" /usr/lib/rabbitmq/bin/rabbitmq-server
                volumes: [/data]
                {Standby}
                """,
        },
        "amqp-declare-queue -s rabbit -d -q jobs; yes kept | head -100 | amqp-publish -s rabbit -p -l -r jobs",
        "amqp-get -s rabbit -q jobs | grep kept");

    public static RealServer Etcd { get; } = new(
        "etcd",
        "etcd-server etcd-client",
        Three("etcd", number => $$$"""
            command: etcd --name etcd{{{number}}} --data-dir /data/etcd --election-timeout 2000
              --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://etcd{{{number}}}:2380
              --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd{{{number}}}:2379
              --initial-cluster etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
            healthcheck: {test: etcdctl endpoint health, interval: 5s, retries: 20}
            volumes: [/data]
            deploy: {placement: {constraints: [node.hostname==node{{{number}}}]}}
            """),
        $"{Etcdctl} put first kept",
        $"{Etcdctl} get first | grep kept; {Etcdctl} put next one; [ -z $WHOLE ] || {Etcdctl} endpoint health");

    public static RealServer MariaDb { get; } = new(
        "MariaDB",
        "mariadb-server mariadb-server-core mariadb-client-core",
        new() { ["primary"] = MariaDbService(1), ["replica"] = MariaDbService(2) },
        """
        mariadb -h primary -e "create database if not exists shop; use shop; create or replace table t (text text);
            insert into t values ('kept'); create or replace event tick on schedule every 1 second do insert into t values ('')"
        mariadb -h replica -e "change master to master_host='primary', master_user='root', master_use_gtid=slave_pos,
            master_connect_retry=1; start slave"
        """,
        """
        at=$(mariadb -Nh primary shop -e "insert into t values (''); select @@last_gtid")
        [ $(mariadb -Nh replica -e "select master_gtid_wait('$at', 3)") = 0 ]
        [ $(mariadb -Eh replica -e 'show slave status' | grep -c 'Running: Yes') = 2 ]
        mariadb -h replica shop -e 'select text from t' | grep kept
        """);

    public static RealServer Nginx { get; } = new(
        "nginx",
        "nginx busybox-static",
        new()
        {
            ["app"] = """
                command: busybox httpd -f -h /etc
                hostname: backend
                healthcheck: {test: 'busybox wget -qO- http://127.0.0.1/hostname', interval: 10s}
                deploy: {x-fence-after: 30s}
                stop_grace_period: 1s
                """,
            [Bystander] = """
                command: >-
                  sh -c "mkdir -p /var/lib/nginx; echo 'daemon off; user www-data; error_log stderr; events {} http { access_log off;
                  server { location / { proxy_pass http://backend; proxy_connect_timeout 2s; } } }' >/conf; exec nginx -c /conf"
                depends_on: [app]
                """,
        },
        "true",
        "busybox wget -qO- http://nginx/hostname | grep backend");

    public static RealServer[] All =>
    [
        RabbitMq, Etcd, MariaDb, Nginx,
        Redis("Redis Cluster", "redis", _ => "") with { BeginsAfterTakeover = true },
        Redis("Redis Cluster with fixed addresses", "fixed", number => $"networks: {{fixed: {{ipv4_address: 10.61.0.{number + 10}}}}}"),
    ];

    /// <summary>A new value of <c>VERSION</c> in <c>.env</c> is an update.</summary>
    public static string ProjectOf(IEnumerable<RealServer> servers) => $$$"""
        x-common: &common {image: localhost/servers, init: true, restart: unless-stopped}
        networks:
          fixed: {ipam: {config: [subnet: 10.61.0.0/24]}}
        services:
          client: {<<: *common, command: sleep 1d, networks: [default, fixed]}
        {{{string.Join('\n', servers.SelectMany(server => server.Services).Select(Indented))}}}
        """;

    private static string Indented(KeyValuePair<string, string> service)
    {
        var version = service.Key == Bystander ? "" : "environment: [VERSION]";
        return $"  {service.Key}:\n<<: *common\n{version}\n{service.Value}".Replace("\n", "\n    ", StringComparison.Ordinal);
    }

    private static Dictionary<string, string> Three(string name, Func<int, string> keys) =>
        Enumerable.Range(1, 3).ToDictionary(number => $"{name}{number}", keys);

    private static string MariaDbService(int id) => $"""
        command: >-
          sh -ec 'set -- --no-defaults --user=root --datadir=/data --innodb-log-file-size=4M --skip-name-resolve;
          [ -d /data/mysql ] || mariadb-install-db "$$@";
          printf "%s;\\n" "set sql_log_bin=0" "create user if not exists root" "grant all on *.* to root" >/init.sql;
          exec mariadbd "$$@" --init-file=/init.sql --socket=/tmp/socket --pid-file=/tmp/pid --server-id={id} --log-bin --sync-binlog=1
          --gtid-strict-mode --event-scheduler --slave-net-timeout=5'
        volumes: [/data]
        {Standby}
        """;

    private static RealServer Redis(string title, string name, Func<int, string> network) => new(
        title,
        "redis-server redis-tools libc-bin",
        Three(name, number => $"""
            command: redis-server --dir /data --cluster-enabled yes --cluster-node-timeout 5000 --appendonly yes --protected-mode no
            volumes: [/data]
            {Standby}
            {network(number)}
            """),
        $"""
        for n in 1 2 3; do set -- "$@" $(getent hosts {name}$n | cut -d' ' -f1):6379; redis-cli -h {name}$n ping; done
        redis-cli --cluster create "$@" --cluster-yes || true
        for key in a b c; do redis-cli -c -h {name}1 set $key kept | grep OK; done
        """,
        $"for key in a b c; do for n in 1 2 3; do redis-cli -c -h {name}$n get $key | grep kept; done; done");
}
