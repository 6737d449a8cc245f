package main

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/history"
	"parley/internal/terminal"
)

func newHistoryBackup(w world) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use:   "backup FILE --to BACKUP",
		Short: "Write a checked copy, also while the server runs",
		Long: `backup copies the history as it is at one moment, and checks the copy. If BACKUP exists,
it becomes BACKUP` + history.Old + `. parley serve --history-backup does the same regularly.`,
		Example: "  parley history backup chat.db --to backup.db",
		Args:    takes(1, "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if to == "" {
				return usagef("--to is missing; name the file for the copy")
			}
			terminal.NotifySuspend(make(chan os.Signal, 1)) // suspended, it would make the -wal file grow
			resolveParents(&to)
			n, err := history.Backup(cmd.Context(), args[0], to)
			if err == nil {
				_, err = fmt.Fprintf(w.out, "Wrote and checked %s. Messages: %d.\n", to, n)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "`file` for the copy")
	return cmd
}

func newHistoryRestore(w world) *cobra.Command {
	var from string
	cmd := &cobra.Command{
		Use:   "restore FILE --from BACKUP",
		Short: "Replace the history by a backup, while the server is stopped",
		Long: `restore checks a backup, and puts a copy of it in the place of FILE, with the same mode.
If root restores, FILE keeps its owner too. The replaced file becomes FILE` + history.Old + `.`,
		Example: "  parley history restore chat.db --from backup.db",
		Args:    takes(1, "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if from == "" {
				return usagef("--from is missing; name the backup")
			}
			n, err := history.Restore(cmd.Context(), args[0], from, time.Now())
			if err == nil {
				_, err = fmt.Fprintf(w.out, "Restored %s. Messages: %d.\n", args[0], n)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "`file` with the backup")
	return cmd
}
