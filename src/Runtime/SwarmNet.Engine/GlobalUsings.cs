// A message of the protocol and the framework's Task share a name, and this package has no use for the message.
global using Task = System.Threading.Tasks.Task;
