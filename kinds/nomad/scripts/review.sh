#!/bin/sh
. scripts/api.sh
query nomad operator/scheduler/configuration --arg set "run 'nomad operator scheduler set-config" --arg quote "'" '.SchedulerConfig |
  (select(.PauseEvalBroker) | "the scheduler is paused, so no task can start; \($set) -pause-eval-broker=false\($quote)"),
  (select(.RejectJobRegistration) | "only owners can submit jobs; \($set) -reject-job-registration=false\($quote)")'
closed=$(query nomad nodes 'map(select(.Status == "ready")) | length > 0 and all(.SchedulingEligibility == "ineligible")')
[ "$closed" = false ] || [ "$PLEIAD_CLIENT_COUNT" = 0 ] || echo "no client is eligible for tasks; run 'nomad node eligibility -enable ID'"
