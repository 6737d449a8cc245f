package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"parley/internal/cluster"
	"parley/internal/history"
	"parley/proto"
)

// clusterFlags are the flags that nodes and operators need to find a cluster.
func clusterFlags(flags *pflag.FlagSet, o *cluster.Options) {
	flags.StringVar(&o.Name, "cluster-name", "parley", "`name` of the cluster")
	flags.StringVar(&o.Credentials, "cluster-creds", "", "`file` with credentials for NATS")
	flags.StringVar(&o.CA, "cluster-ca", "", "PEM `file` with certificates for NATS, trusted instead of the system's")
}

// clusterOnly are the settings that need --cluster.
var clusterOnly = []string{
	"cluster-name", "cluster-creds", "cluster-ca", "cluster-node", "cluster-replicas", "cluster-retention", "cluster-storage",
}

// readCluster completes the options of the cluster.
func (f *serveFlags) readCluster() error {
	if f.opts.Cluster.URLs == "" {
		for _, name := range clusterOnly {
			if f.settings.flags.Changed(name) {
				return f.settings.wrong(name, "has no effect without --cluster")
			}
		}
		return nil
	}
	retention, err := history.ParseRetention(f.clusterRetention)
	if err != nil {
		return f.settings.wrong("cluster-retention", err.Error())
	}
	f.opts.Cluster.Retention = retention
	return nil
}

func newCluster(w world) *cobra.Command {
	return family(&cobra.Command{
		Use:   "cluster",
		Short: "Show the state of a cluster of servers",
		Long: `A cluster is several servers that run one chat together. They share names and
messages through NATS. Start its nodes with parley serve --cluster.`,
		Example: "  parley cluster status 127.0.0.1:4222",
	}, newClusterStatus(w))
}

func newClusterStatus(w world) *cobra.Command {
	var opts cluster.Options
	cmd := &cobra.Command{
		Use:   "status [HOST:PORT...]",
		Short: "List the nodes of a cluster and their state",
		Long: `status connects to NATS at HOST:PORT and asks all nodes. The exit code is 1 if a node
does not answer, and 2 if NATS does not.

If NATS needs a password, set PARLEY_CLUSTER=nats://USER:PASSWORD@HOST:PORT instead. Other
users of this machine can read arguments, but not the environment.`,
		Example: "  parley cluster status 127.0.0.1:4222 --cluster-name lab",
		Args:    takes(math.MaxInt),
		RunE: func(cmd *cobra.Command, args []string) error {
			opts.URLs = cmp.Or(strings.Join(args, ","), w.getenv("PARLEY_CLUSTER"))
			if opts.URLs == "" {
				return usagef("HOST:PORT is missing")
			}
			if option, problem := opts.Validate(); option == "cluster" {
				return usagef("%s", problem)
			} else if problem != "" {
				return usagef("--%s: %s", option, problem)
			}
			report, err := cluster.Inspect(cmd.Context(), opts)
			if err != nil {
				return err
			}
			return printCluster(w.out, report)
		},
	}
	clusterFlags(cmd.Flags(), &opts)
	return abandonable(cmd)
}

// printCluster writes a report as tables. It fails if a node does not answer.
func printCluster(out io.Writer, r *cluster.Report) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "cluster\t%s\n", r.Cluster)
	fmt.Fprintf(t, "NATS\t%s\n", proto.Visible(r.NATS))
	log := r.Stream.State
	fmt.Fprintf(t, "messages\t%d blocks, %s, numbers %d to %d\n", log.Msgs, humanize.IBytes(log.Bytes), log.FirstSeq, log.LastSeq)
	if c := r.Stream.Cluster; c != nil {
		fmt.Fprintf(t, "stored by\t%s, the leader\n", proto.Visible(c.Leader))
		for _, replica := range c.Replicas {
			behind := ""
			if !replica.Current || replica.Offline {
				behind = ", not up to date"
			}
			fmt.Fprintf(t, "stored by\t%s%s\n", proto.Visible(replica.Name), behind)
		}
	}
	fmt.Fprintf(t, "users\t%d\n", r.Users)
	fmt.Fprintf(t, "nodes\t%d\n\n", len(r.Nodes))
	fmt.Fprintln(t, "NODE\tUSERS\tBEHIND\tUP\tNATS SERVER")
	silent := 0
	for _, n := range r.Nodes {
		behind, server := fmt.Sprint(log.LastSeq-min(log.LastSeq, n.Newest)), proto.Visible(n.NATS)
		if !n.Answered {
			silent++
			behind, server = "?", "no answer"
		}
		up := time.Since(n.Started).Truncate(time.Second)
		fmt.Fprintf(t, "%s\t%d\t%s\t%s\t%s\n", proto.Visible(n.Node), n.Users, behind, up, server)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	if silent > 0 {
		return exitError{fmt.Errorf("%d of %d nodes do not answer; see their logs", silent, len(r.Nodes)), exitFailed}
	}
	return nil
}
