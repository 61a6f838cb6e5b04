namespace SwarmNet.Perf.Dns;

/// <summary>A question and its right answer.</summary>
/// <param name="Line">Name and type, as dnsperf and dig read them.</param>
/// <param name="Data">Of the one record; empty for none.</param>
/// <param name="Code">RCODE.</param>
internal sealed record Question(string Line, string Data = "", string Code = "NOERROR");
