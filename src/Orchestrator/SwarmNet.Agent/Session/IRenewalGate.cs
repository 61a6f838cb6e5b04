using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>Decides whether a renewed certificate may be used, since it can change the node's role. Renewals do not overlap.</summary>
public interface IRenewalGate
{
    /// <summary>The request is about to be sent.</summary>
    void BeginRenewal();

    /// <summary>Whether to install a certificate with this role. A declined one is dropped, and another one is requested.</summary>
    bool Accept(NodeRole issued);

    /// <summary>The certificate is installed or declined, or the renewal has failed.</summary>
    void EndRenewal();
}
