namespace SwarmNet.Cluster.Tests;

/// <summary>
/// A host like those of Dokploy: a standalone proxy in front of a service on an attachable overlay, and other standalone containers.
/// The service uses DNS round robin, because Docker's VIPs need IPVS, which not every kernel has.
/// </summary>
[TestFixture(true)]
[TestFixture(false)]
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[NonParallelizable]
public sealed class CarriedContainerTests(bool isRecentDocker)
{
    private const string DockerRoot = "/var/lib/docker";
    private const string Standalone = "ps --format '{{.Names}}' | grep -v ^app";

    private const string Setup = """
        docker network create -d overlay --attachable panel
        docker network create --subnet 172.30.0.0/24 --label project=shop shop
        docker service create --no-resolve-image --name app --network panel --endpoint-mode dnsrr --stop-signal KILL \
            busybox sh -c 'mkdir /www; echo site >/www/index.html; exec httpd -f -h /www'
        echo 'exec nc app 80' >/etc/proxy.sh
        run='docker run -d --stop-signal KILL'
        $run --name proxy --restart always --network panel -p 80:80 -p 443:80 --memory 64m --log-opt max-size=1m --health-cmd true \
            -v /var/run/docker.sock:/var/run/docker.sock:ro -v /etc/proxy.sh:/etc/proxy/proxy.sh -v certs:/certs -v /state \
            --tmpfs /scratch busybox \
            sh -c 'touch /tmp/pid; echo start | tee -a /certs/log >>/state/log; exec nc -ll -p 80 -e sh /etc/proxy/proxy.sh'
        docker network connect shop proxy

        # The tag of this container's image moves on.
        docker run --name build busybox sh -c 'mkdir /www; echo rows >/www/index.html'
        docker commit build store:latest; docker rm build
        $run --name store --restart unless-stopped --network shop --ip 172.30.0.20 --network-alias db store httpd -f -h /www
        docker tag busybox store
        $run --name agent --restart always --network container:store --volumes-from proxy:ro busybox sleep 1d
        $run --name fixed --restart always --network panel --ip $(docker network inspect -f '{{(index .IPAM.Config 0).Subnet}}' panel |
            sed 's|0/24|99|') busybox sleep 1d
        docker run -d --name local --restart on-failure --network host busybox sh -c 'trap "exit 0" TERM; sleep 1d & wait'
        $run --name plain --restart always busybox sleep 1d
        $run --name linked --restart always --link plain:other busybox sleep 1d
        """;

    private static readonly string[] s_carried = ["agent", "fixed", "linked", "local", "plain", "proxy", "store"];

    [Test]
    public async Task Standalone_containers_go_forward_and_back_and_forward_again()
    {
        await using var site = new MigrationSite(isRecentDocker);
        var host = await site.AddAsync();
        await host.RunAsync($"docker swarm init --advertise-addr {host.Address}\n{Setup}");
        await AssertServedAsync(host, "docker", starts: 1);
        Assert.That(await host.MigrateAsync("--check"), Does.Contain("container proxy restarts here"));

        await host.RunAsync("""
            docker run -d --name odd --restart always --stop-signal KILL --security-opt label=type:odd_t busybox sleep 1d
            docker run -d --name side --restart always --stop-signal KILL --network container:odd busybox sleep 1d
            docker exec plain touch /notes
            """);
        Assert.That(
            await host.RefusedAsync(),
            Does.Contain("odd stops and stays down: security option").And.Contain("side stops and stays down: it depends on")
                .And.Contain("plain starts without its changes outside volumes: /notes."));
        await host.RunAsync("docker rm -f side odd; docker exec plain rm /notes");

        await host.KillAtEachStepAsync("TakeOver");
        var state = await host.DockerStateAsync(DockerRoot);
        await host.KillAtEachStepAsync("Migrated");
        await AssertServedAsync(host, "swarm", starts: 2);
        Assert.That(await host.DockerStateAsync(DockerRoot), Is.EqualTo(state));

        await host.MigrateAsync("--back --return-data");
        await AssertServedAsync(host, "docker", starts: 3);
        await host.RunAsync("systemctl restart swarm");
        await host.UntilAsync("swarm -H unix:///run/swarmnet/swarm.sock ps -a --format '{{.State}}' 2>&1 | sort -u", "exited");

        await host.MigrateAsync();
        await AssertServedAsync(host, "swarm", starts: 4);
    }

    private static async Task AssertServedAsync(MigrationHost host, string engine, int starts)
    {
        Assert.That((await host.RunAsync($"{engine} {Standalone} | sort")).Split('\n'), Is.EqualTo(s_carried));
        await host.UntilAsync($"busybox wget -qO- http://{host.Address}:443/ 2>&1", "site");
        Assert.That(
            await host.RunAsync($$$"""
                {{{engine}}} exec proxy sh -c 'wc -l </certs/log; wget -qO- db; test -S /var/run/docker.sock'
                {{{engine}}} exec agent sh -c 'wc -l </state/log; wget -qO- 127.0.0.1'
                {{{engine}}} exec linked ping -c1 other | grep -c '1 packets received'
                {{{engine}}} exec fixed ip -o -4 address | grep -c '[.]99/24'
                {{{engine}}} inspect -f '{{.NetworkSettings.Networks.shop.IPAddress}}' store
                {{{engine}}} inspect -f '{{.HostConfig.Memory}} {{.HostConfig.LogConfig.Config}} {{.Config.Healthcheck.Test}}' proxy
                """),
            Is.EqualTo($"{starts}\nrows\n{starts}\nrows\n1\n1\n172.30.0.20\n67108864 map[max-size:1m] [CMD-SHELL true]"));
    }
}
