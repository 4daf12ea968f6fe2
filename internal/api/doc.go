// Package api serves Pleiad over HTTP. Users get the resource model of Photon
// Controller's v1.1 API under /v1, described by an OpenAPI 3.1 document at
// /v1/openapi.json and /v1/openapi.yaml. The agents inside nodes use /node/v1,
// and other replicas of the server use /replica/v1.
//
// # Nouns
//
// Each type of object, such as hosts or clusters, is a noun with a file of its own. The file
// declares the service that carries out operations, a descriptor that says how the objects are
// read and shown, and the routes. The list of nouns is in services.go. The table in rules.go
// says which permission each route needs on which object.
//
// # Steps of a request
//
// The handler gives the request an id and deadlines, finds the route, checks the
// caller's permission, reads and validates the body, and calls the service. A
// failed request is answered with a model.Error and the HTTP status of its code.
// The only exceptions are requests that net/http itself rejects, for example
// because a header is too large.
//
// The API validates the shape of a spec with the struct tags in package model:
// missing and unknown fields, types and limits. Services validate the rest.
//
// # Photon's clients
//
// Package compat serves the paths of other versions of Photon. It rewrites a
// request and passes it on to one of the routes here.
//
// # Concurrency
//
// The handler is safe for concurrent use and keeps no goroutine longer than the
// request. Event streams and long polls end with Config.Life, so
// that they do not delay the shutdown of the http.Server. All other requests have
// a deadline, except uploads and backups, which only have to make progress.
package api
