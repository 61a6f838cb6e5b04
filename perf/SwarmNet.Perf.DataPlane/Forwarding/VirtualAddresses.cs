namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>What a virtual address costs against the backend's own, and 10,000 of them against one.</summary>
internal sealed class VirtualAddresses : IMeasurement
{
    private const double Goal = 0.97;

    public string Words => "forwarding vip";

    public IEnumerable<Row> Run()
    {
        using var lab = new ForwardingLab(ForwardingLab.Parts.Services);
        Traffic.ExpectSource(lab.OneService, "10.64.1.2");
        Traffic.ExpectSource(lab.ManyServicesPath, "10.64.1.3");
        var many = new Traffic("10,000 VIPs", lab.ManyServicesPath, lab.OneService, "1 VIP", Goal);
        var translated = new Traffic("VIP by nf_tables, the fallback", lab.Translated, lab.Direct, "the task's address", Goal);
        return
        [
            .. new Traffic("VIP", lab.OneService, lab.Direct, "the task's address", Goal).All(),
            many.Throughput(1), many.Requests(keepAlive: false), many.Connect().First(),
            translated.Requests(keepAlive: true), translated.Connect().First(),
        ];
    }
}
