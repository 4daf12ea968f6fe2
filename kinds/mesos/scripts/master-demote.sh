#!/bin/sh
# Without the subject the quorum may be smaller, and only a write to the present quorum is sure to be
# seen by every smaller one. Mesos writes its whole registry for any change, so this one will do.
. scripts/mesos.sh
if [ "$PLEIAD_SUBJECT_GONE" = true ] || ! has_log "$PLEIAD_SUBJECT_ADDRESS"; then exit 0; fi
until call '{"type": "UPDATE_WEIGHTS", "update_weights": {"weight_infos": [{"role": "pleiad", "weight": 1}]}}'; do sleep 1; done
