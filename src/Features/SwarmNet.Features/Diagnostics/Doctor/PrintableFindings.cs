namespace SwarmNet.Features.Diagnostics.Doctor;

internal static class PrintableFindings
{
    private const int MaxLength = 600;

    /// <summary>The finding as a report has it: with its remedies, short, and without the control characters that workers chose.</summary>
    public static Finding Printable(this Finding finding)
    {
        var cure = Clean(finding.Cure);
        return finding with
        {
            Node = Clean(finding.Node),
            Peer = finding.Peer is null ? null : Clean(finding.Peer),
            Text = Clean(finding.Text),
            Cure = cure,
            Remedies = finding.IsFirewallCommand ? [new Remedy(cure)] : Remedies.In(cure),
        };
    }

    private static string Clean(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxLength).Select(rune => System.Text.Rune.IsControl(rune) ? " " : rune.ToString()));
}
