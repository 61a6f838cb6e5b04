using System.Net;
using System.Net.Security;

namespace SwarmNet.EngineApi;

/// <summary>One more address at which the API answers.</summary>
/// <param name="EndPoint">A unix socket's path, or a TCP address.</param>
/// <param name="Tls">Null = clear text. Whoever these options let in controls the node, unless a request names a grant.</param>
public sealed record ApiListener(EndPoint EndPoint, SslServerAuthenticationOptions? Tls);
