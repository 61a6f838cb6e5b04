namespace SwarmNet.Ca;

/// <summary>What an external CA is to sign.</summary>
/// <param name="CsrPem">PKCS#10 as PEM.</param>
/// <param name="Hosts">Names and addresses, in the place of the request's.</param>
/// <param name="Node">The subject, in the place of the request's; null keeps that.</param>
/// <param name="IsAuthority">The certificate is to sign others.</param>
public sealed record CfsslRequest(ReadOnlyMemory<byte> CsrPem, IReadOnlyList<string> Hosts, PeerIdentity? Node = null, bool IsAuthority = false);
