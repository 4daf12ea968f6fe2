// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeTaskCanceled is the error of a task that a user has canceled.
const CodeTaskCanceled Code = "TaskCanceled"
