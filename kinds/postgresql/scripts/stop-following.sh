#!/bin/bash
. scripts/common.sh
. scripts/source.sh
find_feed
end_feed
