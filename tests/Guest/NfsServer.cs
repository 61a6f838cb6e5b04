namespace SwarmNet.Testing;

/// <summary>The guest's kernel as an NFS server, without the programs that usually set one up.</summary>
internal static class NfsServer
{
    /// <summary>
    /// For <c>sh -c SCRIPT FOLDER CLIENT-ADDRESS...</c>, in the server's network namespace: what exportfs, rpc.mountd and rpc.nfsd tell the kernel (nfsd(7)), for one folder as the root
    /// of version 4. The flags are: any port, async, no subtree check, a numbered file system. For the grace time, which is the least, nobody opens a file.
    /// </summary>
    public const string Script = """
        set -e
        always=4000000000
        modprobe nfsd
        mount -t nfsd nfsd /proc/fs/nfsd
        for client; do echo "nfsd $client $always all" >/proc/net/rpc/auth.unix.ip/channel; done
        echo "all $0 $always $((0x2 | 0x10 | 0x400 | 0x2000)) 65534 65534 0" >/proc/net/rpc/nfsd.export/channel
        printf '%s\n' "all 1 \x00000000 $always $0" >/proc/net/rpc/nfsd.fh/channel
        cd /proc/fs/nfsd
        echo "-3 +4" >versions
        echo 10 >nfsv4gracetime
        echo "tcp 2049" >portlist
        echo 2 >threads
        """;
}
