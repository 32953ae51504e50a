// franz-go's kfake as a program of its own, with three brokers. It prints its addresses as Samsa does.
package main

import (
	"fmt"
	"log"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
)

func main() {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(3))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready  bootstrap.servers=" + strings.Join(cluster.ListenAddrs(), ","))
	select {}
}
