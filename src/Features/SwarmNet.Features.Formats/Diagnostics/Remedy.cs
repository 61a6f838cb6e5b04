namespace SwarmNet.Features.Diagnostics;

/// <summary>One command of a finding's advice.</summary>
/// <param name="Command">For a shell. Words in capitals, such as <c>SIZE</c>, are for the operator to fill in.</param>
/// <param name="Loses">What running it can lose; empty for nothing.</param>
public sealed record Remedy(string Command, string Loses = "");
