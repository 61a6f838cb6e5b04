using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>Parts of a node that may be absent. They read as empty then, and so do all parts of a null node.</summary>
internal static class NodeMembers
{
    extension(EngineNode? node)
    {
        public string Hostname => node?.Description?.Hostname ?? "";

        public ulong VersionIndex => node?.Version?.Index ?? 0;

        public IDictionary<string, string> Labels => node?.Spec?.Labels ?? new Dictionary<string, string>();

        public string Role => node?.Spec?.Role ?? "";

        public string Availability => node?.Spec?.Availability ?? "";

        /// <summary>Such as <c>ready</c> or <c>down</c>.</summary>
        public string State => node?.Status?.State ?? "";

        public string Address => node?.Status?.Addr ?? "";

        /// <summary>The kernel's word, such as <c>x86_64</c>.</summary>
        public string Architecture => node?.Description?.Platform?.Architecture ?? "";

        public string EngineVersion => node?.Description?.Engine?.EngineVersion ?? "";

        /// <summary>Whether it is a member of the Raft group, which follows <c>Role</c> with a delay.</summary>
        public bool IsManager => node?.ManagerStatus is not null;

        public bool IsLeader => node?.ManagerStatus?.Leader == true;

        public string Reachability => node?.ManagerStatus?.Reachability ?? "";

        public string ManagerAddress => node?.ManagerStatus?.Addr ?? "";

        /// <summary>Whether SwarmNet's own engine runs its tasks.</summary>
        public bool HasOwnEngine => node?.SwarmNet?.OwnEngine == true;
    }

    extension(TLSInfo info)
    {
        public bool HasIssuerOf(TLSInfo other) => info.CertIssuerSubject.AsSpan().SequenceEqual(other.CertIssuerSubject)
            && info.CertIssuerPublicKey.AsSpan().SequenceEqual(other.CertIssuerPublicKey);
    }
}
