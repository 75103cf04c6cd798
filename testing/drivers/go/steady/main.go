// steady is an API server's traffic for tests that must see no error: writes of mixed sizes, lists and a watch. It exits with 1 at the
// first failed request, stale list, or missing or repeated event.
//
//	steady SEED ENDPOINT[,ENDPOINT]... [freezing]
//
// For each line on its input it waits for further writes, a list and their events, and prints the last revision that it has watched.
//
// With "freezing" it is a bad neighbour instead, and checks nothing. For each line it starts lists and large writes on several
// connections, and stops itself with SIGSTOP.
package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"clients/pki"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	prefix        = "/registry/secrets/steady/"
	writers       = 8
	keysPerWriter = 32
	patience      = 2 * time.Minute
)

// By writer: the number of its last acknowledged write, and of its last event.
var acknowledged, watched [writers]atomic.Int64
var lists, revision atomic.Int64

func fail(format string, arguments ...any) {
	fmt.Printf("FAILED at %s: %s\n", time.Now().UTC().Format("15:04:05.000"), fmt.Sprintf(format, arguments...))
	os.Exit(1)
}

func connect(endpoints []string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: pki.Config(), Logger: zap.NewNop()})
	if err != nil {
		fail("connect: %v", err)
	}
	return client
}

func put(client *clientv3.Client, key string, value []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, err := client.Put(ctx, key, string(value))
	return err
}

func get(client *clientv3.Client) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return client.Get(ctx, prefix, clientv3.WithPrefix())
}

// A value begins with its writer and its number.
func parse(value []byte) (int, int64) { return int(value[0]), int64(binary.BigEndian.Uint64(value[1:])) }

func write(client *clientv3.Client, writer int, random *rand.Rand) {
	for number := int64(1); ; number++ {
		size := 100 + random.Intn(2000)
		if draw := random.Intn(1000); draw < 2 {
			size = 1_000_000
		} else if draw < 20 {
			size = 100_000
		}
		value := make([]byte, size)
		value[0] = byte(writer)
		binary.BigEndian.PutUint64(value[1:], uint64(number))
		if err := put(client, fmt.Sprintf("%s%d/%d", prefix, writer, number%keysPerWriter), value); err != nil {
			fail("put of %d bytes: %v", size, err)
		}
		acknowledged[writer].Store(number)
		time.Sleep(time.Duration(random.Intn(30)) * time.Millisecond)
	}
}

func list(client *clientv3.Client) {
	for ; ; time.Sleep(500 * time.Millisecond) {
		var before, found [writers]int64
		for writer := range before {
			before[writer] = acknowledged[writer].Load()
		}
		response, err := get(client)
		if err != nil {
			fail("list: %v", err)
		}
		for _, kv := range response.Kvs {
			if !strings.HasPrefix(string(kv.Key), prefix+"ballast") {
				writer, number := parse(kv.Value)
				found[writer] = max(found[writer], number)
			}
		}
		for writer := range before {
			if found[writer] < before[writer] {
				fail("a list has write %d of writer %d, after %d was acknowledged", found[writer], writer, before[writer])
			}
		}
		lists.Add(1)
	}
}

func watch(responses clientv3.WatchChan) {
	for response := range responses {
		if response.Err() != nil {
			fail("watch: %v", response.Err())
		}
		for _, event := range response.Events {
			writer, number := parse(event.Kv.Value)
			if last := watched[writer].Swap(number); number != last+1 {
				fail("event %d of writer %d follows %d", number, writer, last)
			}
			revision.Store(event.Kv.ModRevision)
		}
	}
	fail("the watch has ended")
}

func await(what string, count *atomic.Int64, wanted int64) {
	for deadline := time.Now().Add(patience); count.Load() < wanted; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			fail("%s: %d of %d", what, count.Load(), wanted)
		}
	}
}

func steady(endpoints []string, random *rand.Rand) {
	client := connect(endpoints)
	// So that a list does not fit into a stream's window.
	for i := 0; i < 3; i++ {
		if err := put(client, fmt.Sprint(prefix, "ballast", i), make([]byte, 1_000_000)); err != nil {
			fail("put of the ballast: %v", err)
		}
	}
	first, err := get(client)
	if err != nil {
		fail("first list: %v", err)
	}
	go watch(client.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithRev(first.Header.Revision+1)))
	go list(client)
	for writer := 0; writer < writers; writer++ {
		go write(client, writer, rand.New(rand.NewSource(random.Int63())))
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		await("lists", &lists, lists.Load()+2)
		for writer := range watched {
			await("events", &watched[writer], acknowledged[writer].Load()+10)
		}
		fmt.Println(revision.Load())
	}
}

func freezing(endpoints []string, random *rand.Rand) {
	var clients []*clientv3.Client
	for i := 0; i < 4; i++ {
		clients = append(clients, connect(endpoints))
	}
	go func() {
		for range clients[0].Watch(context.Background(), prefix, clientv3.WithPrefix()) {
		}
	}()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		for _, client := range clients {
			for range endpoints {
				go get(client)
				go put(client, "/registry/configmaps/freezing", make([]byte, 1_400_000))
			}
		}
		time.Sleep(time.Duration(1+random.Intn(20)) * time.Millisecond)
		fmt.Println("freezing")
		syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	}
}

func main() {
	seed, err := strconv.ParseInt(os.Args[1], 10, 64)
	if err != nil {
		fail("seed: %v", err)
	}
	endpoints, random := strings.Split(os.Args[2], ","), rand.New(rand.NewSource(seed))
	if len(os.Args) > 3 {
		freezing(endpoints, random)
	} else {
		steady(endpoints, random)
	}
}
