using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>
/// The OCI runtime that buildah calls for a <c>RUN</c>: a script around crun or runc, which treats mount points as BuildKit does.
/// <para>
/// After a step, buildah 1.28 deletes each mount's target with all that the image had there. So it is given targets below
/// <see cref="TargetPrefix"/>, which the script takes off again. The script then removes only the empty mount points that the step added.
/// </para>
/// </summary>
internal static class StepRuntime
{
    public const string TargetPrefix = "/dev/step-mounts";

    /// <summary>A step with a mount at this path gets a network namespace of its own.</summary>
    public const string NoNetwork = "/dev/no-network";

    private const string VariablesFile = "variables.sed";

    // buildah starts it in the bundle's folder. No process of the step runs during "create" and "delete", so paths cannot change.
    private const string Script = $$"""
        case " $* " in *" create "* | *" delete "*) ;; *) exec "$runtime" "$@" ;; esac
        set -e
        root=$(realpath "$(sed 's|.*"root":{"path":"\([^"]*\)".*|\1|' config.json)")
        case " $* " in
        *" create "*)
            # Docker's defaults for the root folders of stages, and for a user without an entry in /etc/passwd.
            find "$layers" -maxdepth 2 -name merged -type d -perm 555 -exec chmod 755 {} + 2>/dev/null || true
            user=$(sed 's|.*"user":{"uid":\([0-9]*\).*|\1|' config.json)
            if [ ! -L "$root/etc/passwd" ] && ! grep -qs -D skip "^[^:]*:[^:]*:$user:" "$root/etc/passwd"; then
                grep -q '"HOME=' config.json || sed -i 's|"env":\[|&"HOME=/",|' config.json
            fi
            [ ! -s "${0%/*}/{{VariablesFile}}" ] || sed -i -f "${0%/*}/{{VariablesFile}}" config.json
            sed -i 's|"destination":"{{TargetPrefix}}/|"destination":"/|g' config.json
            if grep -q '"destination":"{{NoNetwork}}"' config.json; then
                sed -i 's|{"type":"network"[^}]*},||; s|,{"type":"network"[^}]*}||; s|"namespaces":\[|&{"type":"network"},|' config.json
            fi
            grep -o '"destination":"/[^"]*' config.json | cut -d '"' -f 4 | grep -Ev '^/(dev|proc|sys)(/|$)' | while IFS= read -r path; do
                while [ -n "$path" ] && [ ! -e "$root$path" ] && [ ! -L "$root$path" ]; do
                    printf '%s\n' "$path"
                    path=${path%/*}
                done
            done | sort -ru >added
            exec "$runtime" "$@"
        esac
        "$runtime" "$@"
        while IFS= read -r path; do
            # A link of the image must not lead to a file of the host.
            case $(realpath -m "$root$path") in "$root"/*) ;; *) continue ;; esac
            # crun creates folders with the sticky bit.
            find "$root$path" -maxdepth 0 \( -empty -delete -o -type d -perm 1755 -exec chmod 755 {} + \) 2>/dev/null || true
        done <added

        """;

    public static string Program => Programs.Find("crun") is null ? "runc" : "crun";

    /// <summary>
    /// Gives every step these variables, unless it has its own. They go through a file, because a proxy's URL may have a password, and
    /// every user of the host can read buildah's arguments.
    /// </summary>
    public static void WriteVariables(string folder, IEnumerable<KeyValuePair<string, string>> variables)
    {
        // Each is put first, and of two variables with one name the runtime takes the later.
        var commands = variables.Select(variable => JsonEncodedText.Encode($"{variable.Key}={variable.Value}").Value)
            .Select(json => string.Concat(json.Select(c => c is '\\' or '|' or '&' ? $"\\{c}" : $"{c}")))
            .Select(text => $"s|\"env\":\\[|&\"{text}\",|\n");
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = LayerStore.OwnerOnly };
        using var file = new StreamWriter(Path.Combine(folder, VariablesFile), options);
        file.Write(string.Concat(commands));
    }

    /// <summary>Writes the script into a folder, and returns its path.</summary>
    public static string WriteTo(string folder, string storage)
    {
        var path = Path.Combine(folder, "runtime");
        var layers = $"${{0%/*}}/{Path.GetRelativePath(folder, storage)}/overlay";
        File.WriteAllText(path, $"#!/bin/sh\nruntime={Program}\nlayers={layers}\n{Script}");
        File.SetUnixFileMode(path, LayerStore.OwnerOnly);
        return path;
    }
}
