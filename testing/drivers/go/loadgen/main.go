// loadgen drives etcd's own Go client against any etcd v3 endpoint.
// It prints one line a workload: name, operations/s, p50, p99 in microseconds, server CPU-seconds per 100k operations, server RSS MiB.
//
//	loadgen -endpoint 127.0.0.1:2379 -pid 123[,456] -seconds 8 put1 put64 put1000 txn64 get64 renew64 list10k page fanout latency
package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clients/pki"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

var (
	endpoint = flag.String("endpoint", "127.0.0.1:2379", "comma separated")
	pids     = flag.String("pid", "", "server process ids, comma separated")
	seconds  = flag.Int("seconds", 8, "measured seconds a workload")
	warm     = flag.Int("warm", 4, "seconds before")
	size     = flag.Int("size", 1024, "value bytes")
	conns    = flag.Int("conns", 8, "connections")
)

type run struct {
	clients []*clientv3.Client
	value   []byte
	prefix  string
}

func cpuSeconds() float64 {
	total := 0.0
	for _, p := range strings.Split(*pids, ",") {
		b, err := os.ReadFile("/proc/" + p + "/stat")
		if err != nil {
			continue
		}
		f := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+2:]))
		u, _ := strconv.ParseFloat(f[11], 64)
		s, _ := strconv.ParseFloat(f[12], 64)
		total += (u + s) / 100
	}
	return total
}

func rssMiB() int {
	total := 0
	for _, p := range strings.Split(*pids, ",") {
		b, _ := os.ReadFile("/proc/" + p + "/status")
		for _, l := range strings.Split(string(b), "\n") {
			if strings.HasPrefix(l, "VmRSS:") {
				kb, _ := strconv.Atoi(strings.Fields(l)[1])
				total += kb / 1024
			}
		}
	}
	return total
}

// closed runs op in n goroutines until the time is up and reports.
func (r *run) closed(name string, n int, op func(ctx context.Context, c *clientv3.Client, worker, i int) error) {
	for round, phase := range []int{*warm, *seconds} {
		var done, failed atomic.Int64
		lat := make([][]int64, n)
		ctx, cancel := context.WithCancel(context.Background())
		stop := time.Now().Add(time.Duration(phase) * time.Second)
		cpu0, t0 := cpuSeconds(), time.Now()
		var wg sync.WaitGroup
		for w := 0; w < n; w++ {
			wg.Add(1)
			go func(w int) {
				defer wg.Done()
				c := r.clients[w%len(r.clients)]
				for i := 0; time.Now().Before(stop); i++ {
					s := time.Now()
					if err := op(ctx, c, w, i); err != nil {
						if failed.Add(1) == 1 {
							fmt.Fprintln(os.Stderr, name, err)
						}
						continue
					}
					lat[w] = append(lat[w], time.Since(s).Microseconds())
					done.Add(1)
				}
			}(w)
		}
		wg.Wait()
		cancel()
		if round == 1 {
			r.report(name, done.Load(), failed.Load(), time.Since(t0).Seconds(), cpuSeconds()-cpu0, lat)
		}
	}
}

func (r *run) report(name string, done, failed int64, secs, cpu float64, lat [][]int64) {
	var all []int64
	for _, l := range lat {
		all = append(all, l...)
	}
	sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
	q := func(f float64) int64 {
		if len(all) == 0 {
			return 0
		}
		return all[int(f*float64(len(all)-1))]
	}
	per := 0.0
	if done > 0 {
		per = cpu / float64(done) * 1e5
	}
	fmt.Printf("%-10s ops/s=%.1f p50us=%d p99us=%d cpu100k=%.2f rssMiB=%d failed=%d\n", name, float64(done)/secs, q(.5), q(.99), per, rssMiB(), failed)
}

func (r *run) fill(prefix string, n int) {
	var wg sync.WaitGroup
	for w := 0; w < 64; w++ {
		wg.Add(1)
		go func(w int) {
			defer wg.Done()
			for i := w; i < n; i += 64 {
				if _, err := r.clients[w%len(r.clients)].Put(context.Background(), fmt.Sprintf("%s%08d", prefix, i), string(r.value)); err != nil {
					fmt.Fprintln(os.Stderr, "fill", err)
					os.Exit(1)
				}
			}
		}(w)
	}
	wg.Wait()
}

// guarded is kube-apiserver's update: If mod = rev Then put Else get; creates on first sight.
func (r *run) guarded(prefix string) func(context.Context, *clientv3.Client, int, int) error {
	revs := make([]sync.Map, 4096)
	return func(ctx context.Context, c *clientv3.Client, w, i int) error {
		k := fmt.Sprintf("%s%04d/%03d", prefix, w, i%200)
		rev := int64(0)
		if v, ok := revs[w].Load(k); ok {
			rev = v.(int64)
		}
		res, err := c.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(k), "=", rev)).Then(clientv3.OpPut(k, string(r.value))).Else(clientv3.OpGet(k)).Commit()
		if err != nil {
			return err
		}
		if !res.Succeeded {
			if kvs := res.Responses[0].GetResponseRange().Kvs; len(kvs) > 0 {
				revs[w].Store(k, kvs[0].ModRevision)
			}
			return nil
		}
		revs[w].Store(k, res.Header.Revision)
		return nil
	}
}

func (r *run) renewals(workers int) func(context.Context, *clientv3.Client, int, int) error {
	streams, leases := make([]pb.Lease_LeaseKeepAliveClient, workers), make([]int64, workers)
	return func(ctx context.Context, c *clientv3.Client, w, i int) error {
		if i == 0 {
			lease, err := c.Grant(ctx, 60)
			if err == nil {
				leases[w] = int64(lease.ID)
				streams[w], err = pb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(ctx)
			}
			if err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
		}
		if err := streams[w].Send(&pb.LeaseKeepAliveRequest{ID: leases[w]}); err != nil {
			return err
		}
		_, err := streams[w].Recv()
		return err
	}
}

func main() {
	flag.Parse()
	r := &run{value: make([]byte, *size), prefix: fmt.Sprintf("/bench/%d/", time.Now().UnixNano())}
	rand.New(rand.NewSource(1)).Read(r.value)
	for i := 0; i < *conns; i++ {
		c, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoint, ","), DialTimeout: 5 * time.Second, TLS: pki.Config(),
			DialOptions: []grpc.DialOption{grpc.WithBlock()}, MaxCallRecvMsgSize: 1 << 30})
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		r.clients = append(r.clients, c)
	}
	filled := map[string]bool{}
	ensure := func(n int) string {
		p := fmt.Sprintf("%slist%d/", r.prefix, n)
		if !filled[p] {
			r.fill(p, n)
			filled[p] = true
		}
		return p
	}
	for _, name := range flag.Args() {
		switch {
		case strings.HasPrefix(name, "put"):
			n, _ := strconv.Atoi(name[3:])
			r.closed(name, n, func(ctx context.Context, c *clientv3.Client, w, i int) error {
				_, err := c.Put(ctx, fmt.Sprintf("%s%02x/%05d", r.prefix, w%256, i), string(r.value))
				return err
			})
		case strings.HasPrefix(name, "txn"):
			n, _ := strconv.Atoi(name[3:])
			r.closed(name, n, r.guarded(r.prefix+"txn/"))
		case strings.HasPrefix(name, "get"):
			n, _ := strconv.Atoi(name[3:])
			p := ensure(10000)
			r.closed(name, n, func(ctx context.Context, c *clientv3.Client, w, i int) error {
				_, err := c.Get(ctx, fmt.Sprintf("%s%08d", p, (w*7919+i*31)%10000))
				return err
			})
		case strings.HasPrefix(name, "renew"): // a stream and a lease for each worker
			n, _ := strconv.Atoi(name[5:])
			r.closed(name, n, r.renewals(n))
		case name == "list10k":
			p := ensure(10000)
			r.closed(name, 2, func(ctx context.Context, c *clientv3.Client, w, i int) error {
				res, err := c.Get(ctx, p, clientv3.WithPrefix())
				if err == nil && len(res.Kvs) != 10000 {
					return fmt.Errorf("%d of 10000", len(res.Kvs))
				}
				return err
			})
		case name == "page": // pages of 500 out of 100,000 at one revision
			p := ensure(100000)
			first, err := r.clients[0].Get(context.Background(), p+"00000000")
			if err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			rev := first.Header.Revision
			next := make([]string, 8)
			r.closed(name, 8, func(ctx context.Context, c *clientv3.Client, w, i int) error {
				from := next[w]
				if from == "" {
					from = fmt.Sprintf("%s%08d", p, w*12000)
				}
				res, err := c.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(p)), clientv3.WithLimit(500), clientv3.WithRev(rev))
				if err != nil {
					return err
				}
				if len(res.Kvs) == 500 && res.More {
					next[w] = string(res.Kvs[499].Key) + "\x00"
				} else {
					next[w] = ""
				}
				return nil
			})
		case name == "count":
			p := ensure(100000)
			r.closed(name, 4, func(ctx context.Context, c *clientv3.Client, w, i int) error {
				res, err := c.Get(ctx, p, clientv3.WithPrefix(), clientv3.WithCountOnly())
				if err == nil && res.Count != 100000 {
					return fmt.Errorf("count %d", res.Count)
				}
				return err
			})
		case name == "fanout": // 1000 watchers on one prefix, 8 writers; events delivered/s
			r.watch(name, 1000, 8)
		case name == "latency": // 1 watcher, 1 writer; acknowledgement to event
			r.latency(name)
		default:
			fmt.Fprintln(os.Stderr, "unknown workload", name)
			os.Exit(2)
		}
	}
}

func (r *run) watch(name string, watchers, writers int) {
	p := r.prefix + "fan/"
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var events atomic.Int64
	for i := 0; i < watchers; i++ {
		ch := r.clients[i%len(r.clients)].Watch(ctx, p, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-ch
		go func() {
			for w := range ch {
				events.Add(int64(len(w.Events)))
			}
		}()
	}
	var puts atomic.Int64
	stop := time.Now().Add(time.Duration(*warm+*seconds) * time.Second)
	var wg sync.WaitGroup
	for w := 0; w < writers; w++ {
		wg.Add(1)
		go func(w int) {
			defer wg.Done()
			for i := 0; time.Now().Before(stop); i++ {
				if _, err := r.clients[w%len(r.clients)].Put(ctx, fmt.Sprintf("%s%d/%d", p, w, i%100), "x"); err == nil {
					puts.Add(1)
				}
				// keep the backlog bounded so that delivery, not queueing, is measured
				for puts.Load()*int64(watchers)-events.Load() > int64(watchers)*50 && time.Now().Before(stop) {
					time.Sleep(time.Millisecond)
				}
			}
		}(w)
	}
	time.Sleep(time.Duration(*warm) * time.Second)
	e0, cpu0, t0 := events.Load(), cpuSeconds(), time.Now()
	wg.Wait()
	n, secs, cpu := events.Load()-e0, time.Since(t0).Seconds(), cpuSeconds()-cpu0
	settle := time.Now().Add(20 * time.Second)
	for events.Load() < puts.Load()*int64(watchers) && time.Now().Before(settle) {
		time.Sleep(10 * time.Millisecond)
	}
	r.report(name, n, puts.Load()*int64(watchers)-events.Load(), secs, cpu, nil)
}

func (r *run) latency(name string) {
	k := r.prefix + "lat"
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ch := r.clients[0].Watch(ctx, k, clientv3.WithCreatedNotify())
	<-ch
	var lat []int64
	w := r.clients[1%len(r.clients)]
	stop := time.Now().Add(time.Duration(*warm+*seconds) * time.Second)
	measured := time.Now().Add(time.Duration(*warm) * time.Second)
	n, cpu0, t0 := int64(0), cpuSeconds(), time.Now()
	for time.Now().Before(stop) {
		s := time.Now()
		if _, err := w.Put(ctx, k, string(r.value)); err != nil {
			continue
		}
		<-ch
		if s.After(measured) {
			lat = append(lat, time.Since(s).Microseconds())
		}
		n++
	}
	r.report(name, n, 0, time.Since(t0).Seconds(), cpuSeconds()-cpu0, [][]int64{lat})
}
