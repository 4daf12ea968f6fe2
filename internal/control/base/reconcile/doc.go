// Package reconcile runs the reconcilers of this replica.
//
// Objects are divided into shards by id. Each replica campaigns for the shards that rendezvous
// hashing assigns to it, and reconciles the objects in the shards it owns. A reconciler gets a
// fenced Writer, whose writes fail once another replica owns the shard. External actions are
// idempotent, so a former owner does no harm before it notices that it has lost the shard.
//
// Each type of object implements Noun and is registered with the Runner. Changes in the store
// wake the reconcilers no matter which replica made them, so replicas do not need to notify
// each other.
//
// An error that repeats is stored as a Failure, and becomes the condition Progressing of its object and of
// the object's place. So a reconciler only has to return an error for users to learn of it.
package reconcile
