// Package declared turns a definition into a kind of cluster. A definition is the kind.yaml of a
// folder with its scripts and templates; docs/reference/kind-yaml.md describes the format.
//
// The definition says what runs on the nodes. Package lifecycle decides when, so all kinds found,
// heal, upgrade and shrink their clusters in the same way.
//
// The guarantees:
//
//   - A template sees only its own cluster, and never the key of a CA.
//   - A secret reaches a node only in a file or on standard input.
//   - A user's setting is never parsed as a template or as shell code.
//   - A node follows the definition in its own image, so an upgrade changes nothing on the old nodes.
//     Only a Mend corrects it, and only if it is exactly the one that the Mend names.
//
// Agents repeat a step whose content changes. So a change to the steps that this package writes
// affects running clusters; TestReleasedClustersAreLeftAlone guards those of Swarm, and
// TestReleasedDatabasesAreLeftAlone those of PostgreSQL and Valkey.
//
// The package is pure. A Kind and a Library are safe for concurrent use.
package declared
