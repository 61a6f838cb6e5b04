namespace SwarmNet.Bpf;

/// <summary>Offsets of the members of <c>union bpf_attr</c> in <c>linux/bpf.h</c>, by their names; two underscores stand for a dot.</summary>
internal static class BpfFields
{
    public const int map_type = 0, key_size = 4, value_size = 8, max_entries = 12, map_flags = 16, map_name = 28, btf_fd = 48, btf_key_type_id = 52, btf_value_type_id = 56;
    public const int map_id = 0;
    public const int map_fd = 0, key = 8, value = 16, flags = 24;
    public const int batch__in_batch = 0, batch__out_batch = 8, batch__keys = 16, batch__values = 24, batch__count = 32, batch__map_fd = 36;
    public const int prog_type = 0, insn_cnt = 4, insns = 8, license = 16, log_level = 24, log_size = 28, log_buf = 32, prog_name = 48, expected_attach_type = 68;
    public const int pathname = 0, bpf_fd = 8;
    public const int test__prog_fd = 0, test__retval = 4, test__data_size_in = 8, test__data_size_out = 12, test__data_in = 16, test__data_out = 24;
    public const int info__bpf_fd = 0, info__info_len = 4, info__info = 8;
    public const int btf = 0, btf_size = 16;
    public const int link_create__prog_fd = 0, link_create__target_fd = 4, link_create__attach_type = 8;
    public const int link_update__link_fd = 0, link_update__new_prog_fd = 4;
    public const int link_detach__link_fd = 0;
}
