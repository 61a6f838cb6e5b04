using static SwarmNet.Bpf.BpfRegister;

namespace SwarmNet.Bpf;

public sealed class BpfAssemblerTests
{
    [Test]
    public void Fields_stand_where_the_rfc_says()
    {
        ulong[] code = new BpfAssembler()
            .Add(R1, 0x11223344).Store(BpfSize.Word, R10, -4, R2).Label("again").Move64(R3, 0xaabbccdd_00000001).JumpIf(R3, BpfCondition.Less, R4, "again").Jump("end").Return(-1).Label("end").Return(R0)
            .ToArray();
        Assert.That(code, Is.EqualTo(new ulong[]
        {
            0x11223344_0000_01_07, 0x00000000_fffc_2a_63, 0x00000001_0000_03_18, 0xaabbccdd_0000_00_00, 0x00000000_fffd_43_ad, 0x00000000_0002_00_05, 0xffffffff_0000_00_b7, 0x95, 0x95,
        }));
    }

    [Test]
    public void What_cannot_be_encoded_is_refused_by_name()
    {
        Assert.That(() => new BpfAssembler().Jump("lost").ToArray(), Throws.InvalidOperationException.With.Message.Contains("\"lost\", which is nowhere"));
        Assert.That(() => new BpfAssembler().Label("a").Label("a"), Throws.ArgumentException.With.Message.Contains("\"a\" is there twice"));
        Assert.That(() => new BpfAssembler().Load(BpfSize.Byte, R0, R1, 32_768), Throws.TypeOf<ArgumentOutOfRangeException>());
        Assert.That(() => new BpfAssembler().Move((BpfRegister)11, 0), Throws.TypeOf<ArgumentOutOfRangeException>());
        BpfAssembler far = new BpfAssembler().Jump("far");
        for (int i = 0; i < 32_768; i++)
        {
            far.Move(R0, 0);
        }

        Assert.That(() => far.Label("far").ToArray(), Throws.InvalidOperationException.With.Message.Contains("a jump reaches 32767"));
    }
}
