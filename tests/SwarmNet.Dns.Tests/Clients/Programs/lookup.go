package main

import (
	"context"
	"fmt"
	"net"
	"os"
)

func main() {
	resolver := net.Resolver{PreferGo: true, StrictErrors: true}
	for _, name := range os.Args[1:] {
		addresses, err := resolver.LookupHost(context.Background(), name)
		if failure, ok := err.(*net.DNSError); ok && failure.IsNotFound {
			fmt.Println(name, "unknown")
		} else if err != nil {
			fmt.Println(name, err)
		}
		for _, address := range addresses {
			fmt.Println(name, address)
		}
	}
}
