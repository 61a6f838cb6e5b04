import java.net.*;
import java.util.*;
import javax.naming.*;
import javax.naming.directory.*;

/** InetAddress goes through the C library; with -Djndi=true Java's own DNS client asks. */
public class Lookup {
    public static void main(String[] names) throws Exception {
        for (String name : names) {
            try {
                if (Boolean.getBoolean("jndi")) {
                    for (String type : List.of("A", "AAAA"))
                        for (Attribute set : Collections.list(new InitialDirContext().getAttributes("dns:///" + name, new String[] { type }).getAll()))
                            for (Object address : Collections.list(set.getAll()))
                                System.out.println(name + " " + address);
                } else {
                    for (InetAddress address : InetAddress.getAllByName(name))
                        System.out.println(name + " " + address.getHostAddress());
                }
            } catch (UnknownHostException | NameNotFoundException error) {
                System.out.println(name + " unknown");
            }
        }
    }
}
