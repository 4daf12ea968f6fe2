#!/bin/sh
# Prints the jobs that should keep running, but have allocations that wait or none that runs.
. scripts/api.sh
query nomad 'jobs?namespace=*' '.[] | select((.Type == "service" or .Type == "system") and (.Stop | not))
  | select([.JobSummary.Summary[]] | any(.Queued + .Starting > 0) or all(.Running == 0)) | "job \(.Namespace)/\(.ID)"'
