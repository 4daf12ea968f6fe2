// Package store keeps Pleiad's objects in etcd: by default in an etcd embedded
// in the process, or in an external etcd cluster.
//
// # Objects
//
// A [Collection] holds the objects of one type. It is declared once, as a
// package-level variable, with a [Schema] that defines the object's id, its unique
// keys and its indexes. Objects are stored as JSON, compressed if they are large,
// encrypted with AES-256-GCM (see [Sealer]) and tagged with the version of their schema.
// Lists are sorted by id, so time-ordered ids (UUIDv7) list objects in order of creation.
//
// # Reads
//
// A Store keeps all objects in an indexed in-memory cache, which a watch keeps up to
// date. The cache always shows the state of etcd at one revision. Reading through a
// *Store costs no I/O. The returned objects are shared: do not modify them. Writes of
// other processes appear after a short delay; [Store.WaitFor] waits for a given
// revision, and [Store.Sync] for everything committed so far.
//
// # Writes
//
// [Store.Update] runs a function with a [Tx] and commits its writes in one etcd
// transaction, provided that nothing the function read has changed: objects, missing
// ids, free unique keys and lists. On a conflict the function runs again. If the
// function returns an error, the store checks its reads in the same way first, so
// that a request is never refused because of stale data.
//
// Lists are protected as a whole: whenever an object joins or leaves a list, the
// commit also writes the list's version key. So if one transaction deletes a parent
// after Count found no children, and another creates a child after reading the parent
// with its Tx, only one of them succeeds.
//
// Updates with the same group name are committed together in one transaction. Use one
// group for all updates that compete for an object, such as a tenant's quota.
//
// An update may have more operations than etcd allows in a transaction. It still commits as a whole,
// but may have to run again because of a change next to the objects that it has read.
//
// [Store.Fork] returns a copy in memory, whose updates reach neither etcd nor the original.
//
// # Space
//
// etcd keeps old revisions until it is compacted, and refuses writes once it has reached its quota.
// The store compacts it, defragments it when it is nearly full, and disarms its alarm when there is
// room again; see [Maintenance]. [Store.Report] describes its condition, and [Offline] works without
// a server.
//
// # Several processes
//
// A [Session] is a process's lease in etcd. A session can own names, for example
// shards: [Session.Campaign] waits for the ownership, and [Fenced] updates succeed
// only while it lasts. Objects in leased collections, too, last as long as the session
// they were written under. When a process restarts and opens a session with the same id,
// its previous session ends immediately.
//
// # Upgrades
//
// Servers of different releases can share a store. Each announces its release, and the store
// is marked with the oldest one that runs. The mark only rises. A release before it cannot open
// the store or restore its backups, and stops if it is running. While an older server remains,
// it keeps the fields that it does not know when it rewrites an object, and ignores unknown
// collections.
//
// # Keys in etcd
//
// All keys start with a configurable prefix. Keys are not encrypted.
//
//   - o/<collection>/<id> holds an object, encrypted.
//   - u/<collection>/<unique>/<key> holds the id of the object with that unique key.
//   - g/<collection>/[<index>/<bucket>] is the version key of a group of lists.
//   - s/<id> belongs to a session.
//   - l/<name>/<lease> belongs to a session that owns a name or waits for it, or lists
//     the sealing keys and the release of a server.
//   - o/availability-zones/!needs-pleiad-<release> is the mark. Its place makes v0.3.0 and
//     v0.4.0 refuse it.
//   - seal holds a check value, encrypted with the key in use (see [Fenced.Rotate]).
//   - p/tick is written to cause an event in the watches of all servers.
//   - restoring exists while a restore is incomplete.
//
// Backups contain everything except "p/tick", "restoring" and the keys attached to a lease (see
// [Store.Snapshot] and [Restore]).
//
// # Concurrency
//
// Store and Collection are safe for concurrent use. A Tx is not, and must not be used
// after its function has returned.
package store
