using System.Runtime.CompilerServices;
using SwarmNet.Engine.Images;

// Clients on every system need the image model, so it is in SwarmNet.Protocol. Compiled programs look for it here.
[assembly: TypeForwardedTo(typeof(ImageConfig))]
[assembly: TypeForwardedTo(typeof(ImageConfigFile))]
[assembly: TypeForwardedTo(typeof(ImageError))]
[assembly: TypeForwardedTo(typeof(ImageException))]
[assembly: TypeForwardedTo(typeof(ImageHealthcheck))]
[assembly: TypeForwardedTo(typeof(ImageRecord))]
[assembly: TypeForwardedTo(typeof(ImageReference))]
[assembly: TypeForwardedTo(typeof(ImageRootFs))]
[assembly: TypeForwardedTo(typeof(SwarmNet.Engine.Registry.Platform))]
