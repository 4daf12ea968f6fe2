// Package backups takes, keeps and restores the backups of clusters. For backups of Pleiad's own
// store, see package backup.
//
// The package starts a backup or a restore by recording it in the cluster. The cluster's kind
// turns that record into plans, and a node uploads or downloads the file. The record is also the
// node's only permission to do so.
//
// Package backupfiles keeps the files. Each backup is encrypted with a key of its own,
// which is in the store. A rotation of the seal key therefore rewrites no file.
package backups
