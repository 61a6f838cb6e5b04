using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The files of the version that is deployed. Paths are relative to the project.</summary>
internal interface IVersionFiles
{
    bool HasFile(string file);

    /// <summary>Whether git would ignore one of these absent files of a path, or cannot say.</summary>
    bool IgnoresAny(string path, List<string> files);
}

/// <summary>The version that a checkout has.</summary>
internal sealed class CheckoutFiles(string folder, ICheckout checkout) : IVersionFiles
{
    private readonly string _real = ProjectPath.Resolve(folder);

    public bool HasFile(string file) => Path.Exists(Locate(file));

    public bool IgnoresAny(string path, List<string> files) =>
        checkout.Around(path).WouldIgnore(files.ConvertAll(Locate)) is not { Count: 0 };

    private string Locate(string file) => LocalPath.Full(file, _real);
}
